/* A sector of the old Raft directory fails while that directory is set aside. The operator follows the advice. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { withBadRange } from '../../helpers/disk/bad-range.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { pathsBelow, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { quietDisk } from '../../helpers/remote/memory-hosts.js';

interface Result {
  readonly next: readonly { readonly command: string }[];
}

describe.each([
  ['a rebuild', 'raft-all-corrupt', ['--rebuild-raft']],
  ['a salvage of one node', 'single-lockouts', ['--salvage-raft']],
  ['a salvage of three nodes', 'lagging-survivor', ['--salvage-raft']],
])('%s', (_, fixture, options) => {
  test.each([
    ['before the new directory is in place', '/ra/.malachi-new', false],
    ['before the backup', '/ra/.malachi-old', false],
    ['before the backup to another file system', '/ra/.malachi-old', true],
  ])('resumes if the sector fails %s', async (_, obstacle, isOtherDevice) => {
    const work = tempDirectory();
    const volumes = unpackVolumes(fixture, work);
    const [plan, quarantine] = [join(work, 'plan.json'), join(work, 'quarantine')];
    await runInProcess(['diagnose', volumes, '--plan-out', plan, ...options]);
    const operands = [plan, volumes, '--quarantine', quarantine, '--apply'];
    const run = (command: string, disk: Disk) =>
      runInProcess([command, ...operands, '--yes'], disk);
    const interrupted = failingRenames(quietDisk, 'EIO', (from) => from.includes(obstacle));
    expect((await run('apply', interrupted)).exitCode).toBe(3);
    const wal = itemAt(pathsBelow(volumes, /\.malachi-old-\w+\/\d+\.wal$/).sort(), 0);
    const disk = failingRenames(
      withBadRange(quietDisk, wal, 0, 4096),
      'EXDEV',
      (from, to) => isOtherDevice && from.startsWith(quarantine) !== to.startsWith(quarantine),
    );

    const before = readTree(volumes);
    const undo = await run('restore', disk);
    expect(undo.exitCode).toBe(4);
    expect(undo.stderr).toContain(`of ${wal}. Finish the plan`);
    expect(readTree(volumes)).toEqual(before);

    const { stdout } = await runInProcess(['diagnose', volumes, '--json'], disk);
    expect((JSON.parse(stdout) as Result).next).toMatchObject([
      { command: `malachi apply ${operands.join(' ')}` },
    ]);
    // The other nodes fail again, so the last run finds the damaged directory in the quarantine.
    const volume = join(wal, '../../..');
    await run(
      'apply',
      failingRenames(disk, 'EIO', (from) => from.includes(obstacle) && !from.startsWith(volume)),
    );
    const resumed = await run('apply', disk);
    expect(resumed.exitCode, resumed.stderr).toBe(0);
    expect(pathsBelow(volumes, /\.malachi-/)).toEqual([]);
    expect((await run('restore', disk)).stderr).toContain('no intact backup');
  });
});

function failingRenames(
  disk: Disk,
  code: string,
  fails: (from: string, to: string) => boolean,
): Disk {
  return overlay(disk, {
    rename: (from, to) => {
      if (fails(from, to)) throw new StorageError(code, from, `${from}: ${code}`);
      disk.rename(from, to);
    },
  });
}
