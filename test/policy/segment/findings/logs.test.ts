import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../../src/basics/lists.js';
import { nodeDisk } from '../../../../src/disk/node-disk.js';
import { inspect } from '../../../../src/operations/inspect/inspect.js';
import { SCRUB_KINDS } from '../../../../src/policy/segment/findings/in-sealed-file.js';
import { LOG_FINDINGS, findingsIn } from '../../../../src/policy/segment/findings/kinds.js';
import { findExplanation } from '../../../../src/output/explanations/index.js';
import { malachi } from '../../../helpers/cli/cli.js';
import { framesOf, logName, writeLog } from '../../../helpers/clusters/log-files.js';
import { sealedJson, snapshotOf, topicJson } from '../../../helpers/clusters/snapshots.js';
import { FaultyDisk } from '../../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../../helpers/disk/temp.js';
import { NODE, place, scrubbed } from '../../../helpers/operations/scrubbing.js';

const FRAME = framesOf(0, 1).length;
const snapshot = snapshotOf(
  topicJson('events', [sealedJson(0, { length: 10, byte_size: 10 * FRAME, replica_set: [NODE] })]),
);

interface Scenario {
  /** Injects the fault. `path` is the second of two five-record files. */
  readonly damage: (path: string, disk: FaultyDisk) => unknown;
  /** The finding is detectable only by comparison with an earlier scrub. */
  readonly needsPast?: true;
}

const failReads =
  (times: number): Scenario['damage'] =>
  (path, disk) =>
    disk.inject(
      { kind: 'fail', code: 'EIO' },
      (call) => call.name === 'read' && call.path === path,
      times,
    );

const SCENARIOS: Record<keyof typeof LOG_FINDINGS, Scenario> = {
  changed: { needsPast: true, damage: (path) => writeFileSync(path, framesOf(5, 10, 'other')) },
  short: { damage: (path) => truncateSync(path, 3 * FRAME) },
  gaps: { damage: (path) => writeLog(dirname(path), 0, framesOf(0, 6)) },
  unstable: { damage: failReads(1) },
  unreadable: { damage: failReads(2) },
};

test.each(Object.entries(LOG_FINDINGS))('reports only %s and explains it', async (key, kind) => {
  const { damage, needsPast } = SCENARIOS[key as keyof typeof SCENARIOS];
  const { root, state, files } = place(1);
  expect((await scrubbed(root, state, { snapshot })).findings).toEqual([]);
  if (!needsPast) rmSync(state);
  const disk = new FaultyDisk();
  damage(itemAt(files, 1), disk);
  expect(await scrubbed(root, state, { snapshot, disk })).toMatchObject({
    findings: [{ kind: key }],
    summary: { [key]: 1, open: 1 },
  });
  expect((await inspect(nodeDisk, [root])).summary.gaps).toBe(Number(key === 'gaps'));
  expect(findExplanation(key)).toBe(kind);
});

test('keeps the finding names used in state files and alerts', () => {
  const words = ['torn', 'rot', 'bad_index', 'changed', 'short', 'gaps', 'unstable', 'unreadable'];
  expect(SCRUB_KINDS).toEqual(expect.arrayContaining(words));
});

describe('a sealed copy of batches', () => {
  function batchCopy() {
    const cwd = tempDirectory();
    const copy = {
      path: 'events-r0-s0',
      records: [{ count: 10 }],
      rolls: [5],
      fenced: true,
      batches: { records: 2 },
    };
    writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies: [copy] }));
    malachi(['fixture', 'spec.json', '--out', 'root'], { cwd });
    const root = join(cwd, 'root');
    const first = (suffix: string) => join(root, copy.path, logName(0, suffix));
    const findings = async () => (await scrubbed(root, join(cwd, 'state'), { snapshot })).findings;
    return { root, first, findings };
  }

  test('is short without its first file', async () => {
    const { first, findings } = batchCopy();
    expect(await findings()).toEqual([]);
    for (const suffix of ['.log', '.idx', '.manifest', '.sealed']) rmSync(first(suffix));
    expect(await findings()).toMatchObject([
      { kind: 'short', detail: 'the copy starts at offset 5, its segment at 0' },
    ]);
  });

  test.each([
    ['an empty index is not a finding', ['.idx'], 0, 0],
    ['a bad index does not hide a bad manifest', ['.idx', '.manifest'], 7, 2],
  ])('%s in either scrub or inspect', async (_, suffixes, size, cases) => {
    const { root, first, findings } = batchCopy();
    for (const suffix of suffixes) truncateSync(first(suffix), size);
    expect((await inspect(nodeDisk, [root])).files.flatMap(findingsIn)).toHaveLength(cases);
    expect(await findings()).toHaveLength(cases);
  });
});
