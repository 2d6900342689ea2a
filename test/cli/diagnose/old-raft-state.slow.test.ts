/* Every ra/ ends with the deletion of idle0-r0-s0, but the log directories are newer. */
import { rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Outage } from '../../helpers/advice/unpacked-outage.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';

const [S0, S1] = ['idle0-r0-s0', 'idle0-r0-s1'];

function withoutLeftovers(): Outage {
  const outage = new Outage('expired-while-down', true, 'expired-ranges');
  for (const segment of ['again2-r0-s0', S0, 'idle2-r0-s0', 'busy-r0-s0'])
    rmSync(outage.path(`v/n3/log/${segment}`), { recursive: true });
  return outage;
}

describe.each(['local', 'remote'])('on %s volumes', (access) => {
  test('plan-overrun and settle report the overrun of a later failover', () => {
    const outage = withoutLeftovers();
    writeLog(outage.path(`v/n1/log/${S0}`), 0, framesOf(0, 15));
    for (const host of ['n2', 'n3']) {
      writeLog(outage.path(`v/${host}/log/${S0}`), 0, framesOf(0, 12));
      writeFileSync(outage.path(`v/${host}/log/${S0}/SEALED`), '');
      writeLog(outage.path(`v/${host}/log/${S1}`), 12, framesOf(12, 16));
    }
    const original = outage.files(`v/n1/log/${S0}`);

    for (const command of ['plan-overrun', 'settle --apply --yes'])
      expect(outage.run(`malachi ${command} ${outage.targets(access)}`)).toMatchObject({
        status: 1,
        hidden_overruns: [{ segment: S0, replica: 'malachi@n1' }],
      });
    expect(outage.files(`v/n1/log/${S0}`)).toEqual(original);
  });
});
