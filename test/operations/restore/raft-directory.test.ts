import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test('restores from a quarantine in a Raft directory, which accepts no new backup', async () => {
  const volume = tempDirectory();
  const torn = framesOf(0, 5).subarray(0, -3);
  const log = writeLog(join(volume, 'log/orders-r0-s0'), 0, torn);
  const outside = join(volume, 'quarantine');
  const inside = join(volume, 'ra/malachi@n1/quarantine');
  mkdirSync(dirname(inside), { recursive: true });
  const recover = (quarantine: string) =>
    runInProcess(['recover', log, '--apply', '--yes', '--quarantine', quarantine]);

  const { exitCode, stderr } = await recover(inside);
  expect(exitCode).toBe(4);
  expect(stderr).toContain('inside the Raft directory');
  expect(readFileSync(log)).toEqual(torn);

  await recover(outside);
  expect(readFileSync(log)).toEqual(framesOf(0, 4));
  renameSync(outside, inside);
  expect(await runInProcess(['restore', inside, '--apply', '--yes'])).toMatchObject({
    exitCode: 0,
  });
  expect(readFileSync(log)).toEqual(torn);
});
