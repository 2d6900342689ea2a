import { expect, test } from 'vitest';
import { FRAME_BYTES, frames } from '../helpers/gate/metadata.js';
import { Site, logPath } from '../helpers/gate/site.js';

const ACTIVE = { seq: 0, start: 0, length: null };

test('leads to the plan that restores the only copy, and offers the discard last', () => {
  const site = new Site(['n1']);
  site.writeRaft([ACTIVE]);
  // The length of the second frame now passes the end of the file.
  const log = frames(0, 10);
  log.writeUInt8(1, FRAME_BYTES + 3);
  site.write(logPath('n1', ACTIVE), log);

  const { status, stdout } = site.run('recover v/n1/log --apply');
  expect(status).toBe(4);
  expect(stdout.replace(/\s+/g, ' ')).toMatch(
    /"malachi diagnose" on all volumes with --plan-out plan\.json.* DATA LOSS: .*--discard-recoverable/,
  );

  site.run('diagnose v --plan-out plan.json');
  expect(site.run('apply plan.json v --apply').status).toBe(0);
  expect(site.read(logPath('n1', ACTIVE))).toEqual(frames(0, 10));
});
