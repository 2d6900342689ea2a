/* Compares `settle` on n1, beside running peers, with the files that the server's `seal_at` left. */
import { expect, test } from 'vitest';
import {
  expectLedgerKept,
  expectUndone,
  serverPlan,
  settleAll,
} from '../helpers/advice/acceptance.js';
import { UnpackedCluster, differingPaths } from '../helpers/advice/unpacked-cluster.js';
import { readTree } from '../helpers/disk/tree.js';

const PEERS = ['n2', 'n3'];

type Size = number | 'absent';
type Differences = Record<string, [ours: Size, theirs: Size]>;

/** Settles n1, checks the ledger, the verdict and the undo, and returns the settled log directory. */
function settleBesidePeers(cluster: UnpackedCluster, verdict: RegExp): Map<string, string> {
  const [original, records] = [cluster.files(), cluster.records()];
  cluster.start(PEERS);

  const undo = settleAll(cluster);
  const settled = readTree(cluster.at('v/n1/log'), 'latin1');
  const changed = differingPaths(cluster.files(), original);
  expect(changed.filter((path) => !path.startsWith('n1/log/'))).toEqual([]);
  expectLedgerKept(cluster, records);
  expect(cluster.diagnose(PEERS).text).toMatch(verdict);

  expectUndone(cluster, String(undo), original);
  return settled;
}

/**
 * The sizes of the files that differ. Omits the manifests that only the server has: `settle` writes none for a file
 * that had none, and the server accepts a sealed file without a manifest.
 */
function differencesFromServer(cluster: UnpackedCluster, verdict: RegExp): Differences {
  const ours = settleBesidePeers(cluster, verdict);
  const theirs = readTree(cluster.at('sealed-by-server'), 'latin1');
  const paths = differingPaths(ours, theirs).filter(
    (path) => ours.has(path) || !path.endsWith('.manifest'),
  );
  return Object.fromEntries(
    paths.map((path) => [
      path,
      [ours.get(path)?.length ?? 'absent', theirs.get(path)?.length ?? 'absent'],
    ]),
  );
}

const stem = (segment: string, base: number): string =>
  `${segment}/${String(base).padStart(20, '0')}`;

test.each(['failover', 'failover-unpreallocated'])(
  '%s: settle leaves the files of the server, and three empty files in a copy of length 0',
  (drill) => {
    const cluster = new UnpackedCluster(`drills/${drill}/failed`);
    // The server deletes the files of such a copy. It accepts the empty ones that `settle` leaves.
    const emptied = serverPlan(cluster)
      .filter(({ start, end }) => start === end)
      .map(({ copy, start }) => stem(copy.replace('n1/', ''), start));
    expect(emptied).toHaveLength(3);
    const emptyFiles = emptied.flatMap((path) => [`${path}.idx`, `${path}.log`, `${path}.sealed`]);

    expect(differencesFromServer(cluster, /^malachi@malachi1 can start/)).toEqual(
      Object.fromEntries(emptyFiles.map((path) => [path, [0, 'absent']])),
    );
  },
);

test('damaged-overruns: settle differs from the server only at rot and at a file of zeros', () => {
  const cluster = new UnpackedCluster('drills/damaged-overruns/failed');
  const [rotFirst, rotLater] = [stem('rotfirst-r0-s0', 0), stem('rotlater-r0-s0', 0)];
  const [onlyFile, lastFile] = [stem('zero1-r0-s0', 0), stem('zero2-r0-s0', 96)];
  const onlyRotRemains = /First settle 1 segment .* --segment rotfirst-r0-s0 --all --drop-rot/;

  expect(differencesFromServer(cluster, onlyRotRemains)).toEqual({
    // The server fails both copies with `damaged_tail`, and changes neither.
    // `settle` keeps rot that directly follows the seal, and fences the copy.
    [`${rotFirst}.idx`]: [16, 'absent'],
    [`${rotFirst}.sealed`]: [0, 'absent'],
    'rotfirst-r0-s0/SEALED': [0, 'absent'],
    'rotfirst-r0-s0/SETTLED': [40, 'absent'],
    // Rot that follows an intact extra record is truncated with the overrun.
    [`${rotLater}.log`]: [1262, 16384],
    [`${rotLater}.idx`]: [16, 'absent'],
    [`${rotLater}.sealed`]: [0, 'absent'],
    'rotlater-r0-s0/SEALED': [0, 'absent'],
    // Both empty the file of zeros that ends a short copy. The server also seals it, and then cannot refill the
    // copy, because the next file needs the same name. `settle` leaves the file open.
    [`${onlyFile}.idx`]: ['absent', 0],
    [`${onlyFile}.sealed`]: ['absent', 0],
    [`${lastFile}.idx`]: ['absent', 0],
    [`${lastFile}.sealed`]: ['absent', 0],
  });
});
