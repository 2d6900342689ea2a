/* Every ra/ ends with the deletion of idle0-r0-s0, but the log directories are newer. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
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

  describe('if n2 is lost, and n1 has more backdated records than were deleted,', () => {
    function diagnosed() {
      const outage = withoutLeftovers();
      writeLog(outage.path(`v/n1/log/${S0}`), 0, framesOf(0, 50));
      const targets = outage.targets(access).replace(/n2:\S+ /, '');
      rmSync(outage.path('v/n2'), { recursive: true });
      const line = `malachi diagnose ${targets} --without malachi@n2`;
      const result = outage.run(`${line} --plan-out plan.json`);
      const [salvage, move] = result.next ?? [];
      return { outage, line, result, salvage, move };
    }

    test('no plan removes the copy, and the first advice keeps it', () => {
      const { outage, result, salvage } = diagnosed();
      const original = outage.files(`v/n1/log/${S0}`);
      expect(result).toMatchObject({ status: 1, plan: { changes: [] } });

      expect(outage.follow(String(salvage?.command))).toBe(0);
      expect(outage.files(`v/n1/log/${S0}`)).toEqual(original);
      expect(outage.files(`v/n3/log/${S0}`)).toEqual(original);
    });

    test('the operator can accept the deletion', () => {
      const { outage, line, move } = diagnosed();
      expect(move?.data_loss).toBe(true);

      outage.shell(String(move?.command));
      expect(existsSync(outage.path(`v/n1/log/${S0}`))).toBe(false);
      expect(outage.run(line).status).toBe(0);
    });
  });
});
