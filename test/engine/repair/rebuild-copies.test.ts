import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { rebuildCopies, type RebuildOutcome } from '../../../src/engine/repair/rebuild-copies.js';
import type { CopyRebuild, RepairFilePart } from '../../../src/policy/segment/model/rebuild.js';
import { frames, rotAt, type MadeCopy } from '../../helpers/clusters/copies.js';
import {
  REPAIR_SCENARIOS,
  donorOf,
  logsOf,
  makeBroken,
  repairScenarioCopy,
  planNow,
  type RepairScenario,
} from '../../helpers/operations/repair-scenarios.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { clearanceOf } from '../../helpers/operations/locking.js';

const LOG = '00000000000000000000.log';

/** Two copies, each corrupt where the other is intact. */
function twoCopies(): { copies: MadeCopy[]; plans: CopyRebuild[] } {
  const scenarios = [
    { base: 0, records: 4, tail: rotAt(4) },
    { base: 0, records: 2, tail: Buffer.concat([rotAt(2).subarray(0, -50), frames(4, 6)]) },
  ].map((file): RepairScenario => ({ spec: { end: 6, files: [file] }, end: 6, bases: [0] }));
  const copies = scenarios.map((scenario) => makeBroken(tempDirectory(), scenario));
  const [first, second] = copies.map(({ directory }) => join(directory, LOG));
  const position = frames(0, 4).length;
  const tailAt =
    logsOf(copies[1] as MadeCopy)
      .get(LOG)
      ?.indexOf(frames(4, 6)) ?? -1;
  const pieces: RepairFilePart[] = [
    range(first, 0, position, 0n, 4),
    range(second, tailAt, frames(4, 6).length, 4n, 2),
  ];
  const plans = copies.map((copy, at) => {
    const plan = planNow(copy, scenarios[at] as RepairScenario);
    return { ...plan, files: plan.files.map((file) => ({ ...file, pieces })) };
  });
  return { copies, plans };
}

function range(
  path: string | undefined,
  position: number,
  bytes: number,
  firstOffset: bigint,
  records: number,
): RepairFilePart {
  return { kind: 'range', path: path ?? '', position, bytes, firstOffset, records };
}

function run(plans: readonly CopyRebuild[], onBytes?: () => void): Promise<RebuildOutcome[]> {
  return rebuildCopies(withoutProcesses(nodeDisk), clearanceOf, plans, {
    quarantine: join(tempDirectory(), 'quarantine'),
    onInterrupt: (cleanUp) => {
      interrupt = cleanUp;
      return () => undefined;
    },
    ...(onBytes && { onBytes }),
  });
}

let interrupt = (): void => undefined;

test('repairs copies that need records from each other', async () => {
  const { copies, plans } = twoCopies();
  const outcomes = await run(plans);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['mended', 'mended']);
  for (const copy of copies) expect(logsOf(copy).get(LOG)?.equals(frames(0, 6))).toBe(true);
});

test('marks a copy stale if its source changed, and repairs the other', async () => {
  const { copies, plans } = twoCopies();
  const before = logsOf(copies[0] as MadeCopy);
  const [first, second] = plans as [CopyRebuild, CopyRebuild];
  const seen = first.seen.map((file) => ({ ...file, mtimeNs: 7n }));
  const outcomes = await run([{ ...first, seen }, second]);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['stale', 'mended']);
  expect(logsOf(copies[0] as MadeCopy)).toEqual(before);
});

test('detects source data that differs from the plan before changing anything', async () => {
  const { copies, plans } = twoCopies();
  const before = copies.map(({ logRoot }) => readTree(logRoot));
  const wrong = plans.map((plan) => ({
    ...plan,
    files: plan.files.map((file) => ({
      ...file,
      pieces: [range(donorOf(copies[0]?.root ?? ''), 1, frames(0, 6).length - 1, 0n, 6)],
    })),
  }));
  const outcomes = await run(wrong);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['stale', 'stale']);
  expect(copies.map(({ logRoot }) => readTree(logRoot))).toEqual(before);
});

test('changes no copy if interrupted while preparing files', async () => {
  const { copies, plans } = twoCopies();
  const before = copies.map(({ logRoot }) => readTree(logRoot));
  const [first, second] = plans as [CopyRebuild, CopyRebuild];
  let looks = 0;
  await run([first, { ...second, seen: [] }], () => {
    if (looks++ > 3) return;
    interrupt();
    expect(copies.map(({ logRoot }) => readTree(logRoot))).toEqual(before);
    throw new Error('the process ends here');
  }).catch((error: unknown) => expect(error).toMatchObject({ message: 'the process ends here' }));
  expect(looks).toBe(1);
});

test('replaces an old file that cannot be read', () => {
  const scenario = REPAIR_SCENARIOS['rot in the only file'] as RepairScenario;
  const copy = makeBroken(tempDirectory(), scenario);
  const disk = new FaultyDisk().inject(
    { kind: 'fail', code: 'EIO' },
    ({ name, path }) => name === 'read' && path === join(copy.directory, LOG),
  );
  const readable = makeBroken(tempDirectory(), scenario);
  repairScenarioCopy(nodeDisk, readable, scenario);
  repairScenarioCopy(disk, copy, scenario);
  expect(readTree(copy.logRoot)).toEqual(readTree(readable.logRoot));
});
