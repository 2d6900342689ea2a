import { expect, test } from 'vitest';
import { suggestedCommands } from '../helpers/cli/shell.js';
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

test('predicts the refusal of a corrupt last record, and leads to the plan that restores it', () => {
  const site = new Site(['n1']);
  site.writeRaft([ACTIVE]);
  const log = frames(0, 10);
  log.writeUInt8(log.readUInt8(log.length - 6) ^ 1, log.length - 6);
  site.write(logPath('n1', ACTIVE), log);

  for (const line of ['recover v/n1', 'recover v/n1 --apply']) {
    const { status, stdout } = site.run(line);
    expect(status).toBe(4);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(
      /is full length.* a plan restores the frame.* DATA LOSS: .*--discard-recoverable/,
    );
    // A salvage would export nothing, because no intact record follows.
    expect(stdout).not.toContain('salvage');
    expect(suggestedCommands(stdout)).toEqual(['malachi diagnose v/n1 --plan-out plan.json']);
  }
  expect(site.run('recover v/n1 --discard-recoverable').stdout).toMatch(
    /DATA LOSS: .* full-length/,
  );

  site.run('diagnose v/n1 --plan-out plan.json');
  expect(site.run('apply plan.json v/n1 --apply').status).toBe(0);
  expect(site.read(logPath('n1', ACTIVE))).toEqual(frames(0, 10));
});
