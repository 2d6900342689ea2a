import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { readMetadata } from '../../../src/engine/cluster/metadata.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { KEYED_ALGORITHM } from '../../../src/format/digest/keyed-hash.js';
import { Md5 } from '../../../src/format/digest/md5.js';
import type { ListOptions } from '../../../src/operations/compare/compared-nodes.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import { contentOf } from '../../../src/policy/segment/model/compare-verdict.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/segment/model/digested-range.js';
import { diagnoseHosts } from '../../../src/operations/hosts/diagnose-hosts.js';
import { follow, runInProcess } from '../../helpers/cli/in-process.js';
import { NODES, SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { writeBatches } from '../../helpers/clusters/batch-copy.js';
import { frames } from '../../helpers/clusters/copies.js';
import {
  divergeReplicas,
  makeFaultyCluster,
  type FaultyCluster,
} from '../../helpers/clusters/faulty-cluster.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import {
  END,
  MISHAPS,
  MISHAP_SEGMENT,
  START,
  type MishapName,
} from '../../helpers/clusters/mishaps.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { clusterAfter } from '../../helpers/operations/both-ways.js';
import { compare } from '../../helpers/operations/comparing.js';
import { randomFrom } from '../../helpers/records/random.js';
import { hostsOf } from '../../helpers/remote/memory-hosts.js';
import { outage } from '../../helpers/remote/outage.js';
import { seeds } from '../../helpers/seeds.js';

const KEY = '000102030405060708090a0b0c0d0e0f';
const disk = withoutProcesses(nodeDisk);
const runner = inProcessRunner(nodeDisk);

afterEach(() => void vi.restoreAllMocks());

const nodesOf = ({ roots }: FaultyCluster) => [...roots].map(([node, root]) => ({ node, root }));

/** A comparison in which each digest is replaced with the first copy that has the same records. */
async function outcomeOf(cluster: FaultyCluster, options: ListOptions) {
  const nodes = options.inventories ? [] : nodesOf(cluster);
  const snapshot = readMetadata(disk, [join(cluster.directory, 'metadata.json')]);
  const { segments, ...end } = await compare(disk, nodes, snapshot, options, runner);
  const withoutDigests = segments.map((segment) => {
    const contents = [...segment.copies.values()].map(contentOf);
    const copies = [...segment.copies.values()].map((copy) => ({
      ...copy,
      digest: contents.indexOf(contentOf(copy)),
      files: copy.files.map((file) => ({ ...file, md5: null })),
    }));
    return { ...segment, copies };
  });
  return { segments: withoutDigests, ...end };
}

/** One inventory per node, as agents take them. */
async function outcomeOfInventories(cluster: FaultyCluster, key?: string) {
  const rule = { ...DEFAULT_RANGE_RULE, rangeRecords: 4, ...(key !== undefined && { key }) };
  const inventories: string[] = [];
  for (const [at, pair] of [...cluster.roots].entries())
    inventories.push(
      await writeRecordInventory(join(cluster.directory, `${at}.json`), [pair], rule),
    );
  const outcome = await outcomeOf(cluster, { inventories, algorithm: key && KEYED_ALGORITHM });
  // A diagnosis does not report whether corrupt files are byte for byte the same.
  return { ...outcome, summary: { ...outcome.summary, wholeFile: null } };
}

/** Runs an operation and fails if it computes an MD5 digest. */
async function withoutMd5<Result>(operation: () => Promise<Result>): Promise<Result> {
  const update = vi.spyOn(Md5.prototype, 'update');
  const result = await operation();
  expect(update.mock.calls.length).toBe(0);
  update.mockRestore();
  return result;
}

/** Returns the verdicts. */
async function expectSameResults(cluster: FaultyCluster): Promise<string[]> {
  const expected = await outcomeOf(cluster, { md5: true });
  expect(await withoutMd5(() => outcomeOf(cluster, { md5: false }))).toEqual(expected);
  expect(await withoutMd5(() => outcomeOfInventories(cluster, KEY))).toEqual(
    await outcomeOfInventories(cluster),
  );
  const metadata = [join(cluster.directory, 'metadata.json')];
  const request = { nodes: nodesOf(cluster), metadata, ignoreFormat: false };
  const diagnosisWith = async (md5: boolean): Promise<string> => {
    const diagnosis = await diagnose(disk, { ...request, md5 }, runner);
    // The names of backup directories contain the current time.
    return inspect(diagnosis, { depth: null }).replaceAll(/\d{8}T[\d.]+Z/g, 'TIME');
  };
  expect(await withoutMd5(() => diagnosisWith(false))).toBe(await diagnosisWith(true));
  return expected.segments.map(({ verdict }) => verdict);
}

function rewrite(cluster: FaultyCluster, write: (copy: string, at: number) => void): FaultyCluster {
  for (const [at, root] of [...cluster.roots.values()].entries()) {
    rmSync(join(root, MISHAP_SEGMENT), { recursive: true });
    writeFileSync(join(root, 'malachi.format'), 'format=2\nwritten_by=0.26.0\nrequires=0.24.0\n');
    write(join(root, MISHAP_SEGMENT), at);
  }
  return cluster;
}

test.each(Object.keys(MISHAPS) as MishapName[])(
  'gives the same results without MD5 if two copies have %s',
  async (mishap) => {
    expect(await expectSameResults(clusterAfter(['active', [mishap, 'n1 n3']]))).toHaveLength(1);
  },
);

test.each(seeds(15))('gives the same results without MD5 for random cluster %i', async (seed) => {
  const random = randomFrom(seed);
  const cluster = makeFaultyCluster(random, tempDirectory());
  divergeReplicas(random, cluster);
  expect(await expectSameResults(cluster)).not.toEqual([]);
});

test('finds a different record in files of the same size', async () => {
  const cluster = clusterAfter(['active', ['another, shorter history', 'n1 n2 n3']]);
  const [root = ''] = cluster.roots.values();
  writeLog(join(root, MISHAP_SEGMENT), 106, frames(106, 108));
  expect(await expectSameResults(cluster)).toEqual(['content']);
});

test('accepts the same records in files that roll at different offsets', async () => {
  const cluster = rewrite(clusterAfter(['active']), (copy, at) => {
    writeLog(copy, START, frames(START, START + at + 1));
    writeLog(copy, START + at + 1, frames(START + at + 1, END));
  });
  expect(await expectSameResults(cluster)).toEqual(['benign']);
});

test.each([1, 2, 3, 4, 5])('gives the same results for batch files, seed %i', async (seed) => {
  const cluster = rewrite(clusterAfter(['active']), (copy, at) => {
    writeBatches(randomFrom(seed + (at === 2 ? 100 : 0)), copy, 12);
  });
  expect(await expectSameResults(cluster)).toHaveLength(1);
});

test.each([
  [['diagnose'], false],
  [['diagnose', '--json'], false],
  [['compare'], false],
  [['compare', '--json'], true],
  [['compare', '--copies'], true],
])('%j computes MD5 of identical copies: %s', async (args, isExpected) => {
  const cluster = clusterAfter(['sealed']);
  const nodes = nodesOf(cluster).flatMap(({ node, root }) => ['--node', `${node}=${root}`]);
  const update = vi.spyOn(Md5.prototype, 'update');
  const metadata = join(cluster.directory, 'metadata.json');
  const { exitCode } = await runInProcess([...args, ...nodes, '--metadata', metadata]);
  expect([exitCode, update.mock.calls.length > 0]).toEqual([0, isExpected]);
});

test('a repair, and a diagnosis that compares a backup with a replica, compute no MD5', async () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, recordsOf(10, 18));
  cluster.write('malachi-kept/earlier/malachi@n2', 1, recordsOf(10, 22));
  const nodes = NODES.flatMap((node) => ['--node', `malachi@${node}=${join(cluster.cwd, node)}`]);
  const args = [...nodes, '--metadata', join(cluster.cwd, 'metadata.json')];
  const repair = await withoutMd5(() =>
    follow(`malachi repair ${args.join(' ')} --apply --yes`, cluster.cwd),
  );
  expect(repair.exitCode, repair.stderr).toBe(0);
  const { stdout } = await withoutMd5(() => runInProcess(['diagnose', '--json', ...args]));
  expect(JSON.parse(stdout)).toMatchObject({ kept: [{ offsets: [{ first: 20, last: 21 }] }] });
});

test.each([false, true])('agents compute MD5 only on request: %s', async (md5) => {
  const { controller, cluster } = hostsOf(outage());
  const update = vi.spyOn(Md5.prototype, 'update');
  const { segments } = await diagnoseHosts(controller, { ...cluster, md5 });
  expect([segments.length, update.mock.calls.length > 0]).toEqual([3, md5]);
});

test('refuses a keyed inventory as --inventory', async () => {
  const cluster = clusterAfter(['sealed']);
  const path = join(cluster.directory, 'keyed.json');
  await writeRecordInventory(path, cluster.roots, { ...DEFAULT_RANGE_RULE, key: KEY });
  await expect(outcomeOf(cluster, { inventories: [path] })).rejects.toThrow('expected "sha256"');
});
