import { rmSync, writeFileSync, readFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/segment/model/digested-range.js';
import { remarkTexts } from '../../helpers/advice/remarks.js';
import { kindsOf, expectSameBothWays, isKnown } from '../../helpers/operations/both-ways.js';
import {
  makeFaultyCluster,
  divergeReplicas,
  unassignReplicas,
  writeMetadata,
  type FaultyCluster,
  type FaultySegment,
} from '../../helpers/clusters/faulty-cluster.js';
import { writeBatches } from '../../helpers/clusters/batch-copy.js';
import { frames } from '../../helpers/clusters/copies.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom, type Random } from '../../helpers/records/random.js';
import { commandArgv } from '../../../src/policy/commands/command-call.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(60);

/**
 * The fixed seeds cover stray copies, and embedded frames whose offsets belong to another file or
 * to their own chain.
 */
const SEEDS = [
  501622,
  501678,
  504693,
  502249,
  ...Array.from({ length: CLUSTERS }, (_, n) => FIRST_SEED + n),
];

function rewriteAsBatches(random: Random, cluster: FaultyCluster): void {
  const segments = cluster.segments.map((segment) => {
    const truth = segment.truth.map((_, offset) => frames(offset, offset + 1));
    for (const root of cluster.roots.values()) {
      rmSync(join(root, segment.name), { recursive: true, force: true });
      writeFileSync(join(root, 'malachi.format'), 'format=2\nwritten_by=0.26.0\nrequires=0.24.0\n');
      writeBatches(random, join(root, segment.name), truth.length + random(5) - 2);
    }
    return { ...segment, start: 0n, truth };
  });
  writeMetadata({ ...cluster, segments });
}

function misstateSizes(path: string, bytes: number): void {
  const text = readFileSync(path, 'utf8');
  writeFileSync(
    path,
    text.replaceAll(/(?<="byte_size":)\d+/g, (size) => `${Number(size) + bytes}`),
  );
}

/**
 * Diagnoses a random cluster twice: from its log directories, and from an inventory of all nodes or
 * all but one.
 */
async function diagnoseBothWays(seed: number): Promise<[Diagnosis, Diagnosis]> {
  const random = randomFrom(seed);
  const cluster = makeFaultyCluster(random, tempDirectory());
  const isBatches = seed % 4 === 0;
  if (random(4) === 0) unassignReplicas(random, cluster);
  if (isBatches) rewriteAsBatches(random, cluster);
  else divergeReplicas(random, cluster);
  const { directory } = cluster;
  if (seed % 9 === 0) misstateSizes(join(directory, 'metadata.json'), seed % 2 === 0 ? 1 : 5000);
  const roots = [...cluster.roots];
  const metadata = random(6) === 0 ? [] : [join(directory, 'metadata.json')];
  const localRoots = random(4) === 0 ? 1 : 0;
  const rule = { ...DEFAULT_RANGE_RULE, rangeRecords: itemAt([1, 1, 4, 4096], random(4)) };
  const inventory = await writeRecordInventory(
    join(directory, 'inventory.json'),
    roots.slice(localRoots),
    rule,
  );
  const ask = (pairs: typeof roots, inventories: string[]) => {
    const nodes = pairs.map(([node, root]) => ({ node, root }));
    return diagnose(
      withoutProcesses(nodeDisk),
      { nodes, inventories, metadata, ignoreFormat: false },
      inProcessRunner(nodeDisk),
    );
  };
  return [await ask(roots, []), await ask(roots.slice(0, localRoots), [inventory])];
}

test('gives the same diagnosis from inventories as from log directories, or reports what is unknown', async () => {
  let knownSegments = 0;
  for (const seed of SEEDS) {
    const [byRoots, byInventory] = await diagnoseBothWays(seed);
    knownSegments += expectSameBothWays(byRoots, byInventory, `seed ${seed}`);
    if (!byInventory.segments.every(isKnown)) {
      // Unknown ranges must be diagnosed again before any node starts.
      const lastLook = byInventory.steps.find(
        ({ kind }) => kind === 'diagnose' || kind === 'start',
      );
      expect.soft(lastLook?.kind, `seed ${seed}`).toBe('diagnose');
    }
  }
  expect(knownSegments).toBeGreaterThan(CLUSTERS / 2);
});

test('detects a possibly unmounted volume from an inventory, even if no record is expected', async () => {
  const diagnoses = await diagnoseBothWays(2597);
  expect(diagnoses.map(({ steps }) => steps[0]?.kind)).toEqual(['volume', 'volume']);
});

test('reports a conflict at the offset of a frame embedded in a corrupt value', async () => {
  const diagnoses = await diagnoseBothWays(6299);
  const conflicts = diagnoses.map(
    ({ segments }) => segments.find(({ segment }) => segment === 'orders-r0-s0')?.conflictRecords,
  );
  expect(conflicts).toEqual([1n, 1n]);
});

test('rejects the sealed size for every copy once one copy disproves it', async () => {
  for (const { segments } of await diagnoseBothWays(21852)) {
    const copy = { state: 'damaged', need: 'retake' };
    expect(segments).toMatchObject([{ notKnown: [], copies: [copy, copy] }]);
  }
});

test.each(['repair', 'backfill'])(
  'proposes the requested %s for a lost disk, from log directories and inventories',
  async (need) => {
    const directory = tempDirectory();
    const roots = new Map(['n1', 'n2'].map((node) => [node, join(directory, node)]));
    const segments = Array.from({ length: 21 }, (_, n): FaultySegment => {
      const name = `orders-r${n}-s0`;
      writeLog(join(directory, 'n1', name), 0, frames(0, 1));
      return { name, start: 0n, truth: [frames(0, 1)], state: 'sealed', replicaSet: ['n1', 'n2'] };
    });
    mkdirSync(join(directory, 'n2'));
    writeMetadata({ directory, roots, segments });
    const inventories = [await writeRecordInventory(join(directory, 'inventory.json'), roots)];
    const backfill = need === 'backfill';
    const request = { metadata: [join(directory, 'metadata.json')], ignoreFormat: false, backfill };
    const nodes = [...roots].map(([node, root]) => ({ node, root }));
    for (const sources of [{ nodes }, { nodes: [], inventories }]) {
      const diagnosis = await diagnose(
        withoutProcesses(nodeDisk),
        { ...request, ...sources },
        inProcessRunner(nodeDisk),
      );
      expect(diagnosis.segments.map(({ copies }) => copies[0]?.need)).toEqual(
        segments.map(() => need),
      );
      expect(kindsOf(diagnosis)).toEqual(['volume', ...(backfill ? [] : [need]), 'start', 'check']);
      expect(diagnosis.steps.at(-1)?.commands.map(commandArgv)[0]?.includes('--backfill')).toBe(
        backfill,
      );
      expect(remarkTexts(diagnosis).join().includes('Add --backfill')).toBe(!backfill);
    }
  },
);
