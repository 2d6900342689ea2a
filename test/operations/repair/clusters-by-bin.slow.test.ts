import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { makeDamagedCluster, type DamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { plainRecords } from '../../helpers/records/plain-records.js';
import { isUnverified, offsetsInPlace, type Unverified } from '../../helpers/ledger/ledger.js';
import { randomFrom } from '../../helpers/records/random.js';
import { allFiles, storedBytes } from '../../helpers/operations/repairing.js';
import { activeJson, jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

/*
 * Repairs randomly corrupted clusters with the CLI and compares the result with an independent
 * reading of the input. TEST_SEEDS sets the count and TEST_FIRST_SEED the first seed.
 */

const CLUSTERS = seedCount(60);
/** Number of clusters that share log directories and one run of the command. */
const BATCH = 500;

interface Copy {
  readonly replica: string;
  readonly outcome: string;
  readonly reason: string | null;
  readonly quarantine: string | null;
}

interface Segment extends Unverified {
  readonly segment: string;
  readonly missing: readonly { first: number | bigint; last: number | bigint }[];
  readonly conflicts: readonly { offset: number | bigint }[];
  readonly copies: readonly Copy[];
}

interface Made extends DamagedCluster {
  readonly seed: number;
  readonly sealed: boolean;
  /** The frames that were intact in any copy or donor, by offset. */
  readonly whole: ReadonlyMap<bigint, ReadonlySet<string>>;
  readonly inPlace: ReadonlySet<bigint>;
}

function make(place: string, seed: number): Made {
  const random = randomFrom(seed);
  const cluster = makeDamagedCluster(random, place, `orders-r${seed}-s0`);
  const whole = new Map<bigint, Set<string>>();
  const inPlace = offsetsInPlace(cluster, allFiles(cluster));
  for (const path of allFiles(cluster)) {
    for (const { bytes } of plainRecords(path)) {
      const offset = bytes.readBigUInt64BE(10);
      whole.set(offset, (whole.get(offset) ?? new Set()).add(bytes.toString('hex')));
    }
  }
  return { ...cluster, seed, sealed: random(4) > 0, whole, inPlace };
}

function metadataOf(clusters: readonly Made[]): string {
  const segmentOf = ({ start, truth, sealed, roots }: Made): Record<string, unknown> => {
    const nodes = { primary: [...roots.keys()][0], replica_set: [...roots.keys()] };
    if (!sealed) return activeJson(0, { ...nodes, start_offset: start });
    const byteSize = truth.reduce((sum, { length }) => sum + length, 0);
    return sealedJson(0, {
      ...nodes,
      start_offset: start,
      length: truth.length,
      byte_size: byteSize,
    });
  };
  const topic = topicJson('orders', []);
  const ranges = clusters.map((cluster) => ({
    seq: cluster.seed,
    key_start: 0,
    key_end: 256,
    segments: [segmentOf(cluster)],
  }));
  return jsonText({ ...topic, ranges });
}

function check(cluster: Made, result: Segment): void {
  const { missing, conflicts, copies } = result;
  const { seed, start, truth, whole, inPlace, roots, segment, sealed } = cluster;
  const isSpared = (n: number): boolean =>
    whole.get(start + BigInt(n))?.has(truth[n]?.toString('hex') ?? '') === true;
  const isExcused = (offset: bigint): boolean =>
    !inPlace.has(offset) && isUnverified(result, offset);
  // Completeness: no record that is intact somewhere is reported as missing.
  for (const { first, last } of missing) {
    for (let offset = BigInt(first); offset <= BigInt(last); offset++) {
      expect(
        isSpared(Number(offset - start)) && !isExcused(offset),
        `seed ${seed}: ${offset} is missing`,
      ).toBe(false);
    }
  }
  // Replicas never diverge here. The only valid question is about a lone fenced follower.
  const fencedFollowers = [...roots]
    .slice(1)
    .flatMap(([node, root]) => (!sealed && existsSync(join(root, segment, 'SEALED')) ? node : []));
  for (const conflict of conflicts)
    expect(conflict, `seed ${seed}`).toMatchObject({ versions: [{ in: fencedFollowers }] });
  const isKnown = truth.every((_, n) => isSpared(n));
  const isVerified = truth.every((_, n) => !isExcused(start + BigInt(n)));
  for (const { replica, outcome, reason } of copies) {
    const what = `seed ${seed}, ${replica}: ${outcome} ${reason}`;
    expect(['refused', 'failed', 'stale'], what).not.toContain(outcome);
    if (sealed && isKnown && isVerified)
      expect(['whole', 'mended', 'unsettled'], what).toContain(outcome);
    if (sealed && !isKnown) expect(outcome, what).toBe('incomplete');
    if (outcome !== 'mended') continue;
    const directory = join(roots.get(replica) ?? '', segment);
    const names = readdirSync(directory).filter((name) => name.endsWith('.log'));
    const records = names.sort().flatMap((name) => plainRecords(join(directory, name)));
    // Every frame was produced at its offset and is readable.
    for (const { offset, bytes, chain } of records) {
      expect(
        chain && truth[Number(offset - start)]?.equals(bytes),
        `${what}, offset ${offset}`,
      ).toBe(true);
    }
    const stored = storedBytes(directory);
    expect(Buffer.concat(records.map(({ bytes }) => bytes)).equals(stored), what).toBe(true);
    if (sealed) expect(stored.equals(Buffer.concat(truth)), what).toBe(true);
  }
}

/** Checks that reconstructed records match the originals. Returns the copy's outcome. */
function checkReconstructed(cluster: Made, { replica, outcome }: Copy): string {
  const { seed, start, truth, roots, segment, sealed } = cluster;
  if (outcome !== 'healed' && outcome !== 'spliced') return outcome;
  const what = `seed ${seed}, ${replica}: ${outcome}`;
  const directory = join(roots.get(replica) ?? '', segment);
  const names = readdirSync(directory).filter((name) => name.endsWith('.log'));
  for (const { offset, bytes } of names.flatMap((name) => plainRecords(join(directory, name)))) {
    const isTrue = truth[Number(offset - start)]?.equals(bytes) === true;
    expect(isTrue, what).toBe(true);
  }
  if (sealed) expect(storedBytes(directory).equals(Buffer.concat(truth)), what).toBe(true);
  return outcome;
}

function tally(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

function repair(args: readonly string[]): { status: number | null; segments: Segment[] } {
  const { status, stdout, stderr } = malachi(['repair', ...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  return { status, segments: parseResult<{ segments: Segment[] }>(stdout).segments };
}

it(`repairs ${CLUSTERS} clusters from intact records only, idempotently and reversibly`, () => {
  const seen = new Map<string, number>();
  for (let from = FIRST_SEED; from < FIRST_SEED + CLUSTERS; from += BATCH) {
    const place = tempDirectory();
    const count = Math.min(BATCH, FIRST_SEED + CLUSTERS - from);
    const clusters = Array.from({ length: count }, (_, n) => make(place, from + n));
    const metadata = join(place, 'topics.json');
    writeFileSync(metadata, metadataOf(clusters));
    const nodes = ['n1', 'n2', 'n3'].filter((name) => existsSync(join(place, name)));
    const given = nodes.flatMap((name) => ['--node', `malachi@${name}=${join(place, name)}`]);
    const donors = clusters.flatMap((cluster) =>
      cluster.donors.flatMap((path) => ['--donor', path]),
    );
    const kept = join(place, 'kept');
    const args = [
      ...given,
      ...donors,
      // Each segment is the oldest of its range, so lost copies would look like retention.
      ...clusters.flatMap(({ segment }) => ['--trust-metadata', segment]),
      ...['--metadata', metadata, '--yes', '--quarantine', kept],
    ];
    const before = nodes.map((name) => contentState(join(place, name)));

    const { segments } = repair([...args, '--apply']);
    expect(segments.length).toBe(count);
    for (const [at, cluster] of clusters.entries()) {
      const answer = segments.find(({ segment }) => segment === cluster.segment);
      if (!answer) throw new Error(`seed ${from + at} is not answered`);
      check(cluster, answer);
      for (const { outcome } of answer.copies) tally(seen, outcome);
    }
    const again = repair([...args, '--apply']).segments.flatMap(({ copies }) => copies);
    expect(again.filter(({ outcome }) => outcome === 'mended')).toEqual([]);

    const entries = segments.flatMap(({ copies }) =>
      copies.flatMap(({ quarantine }) => quarantine ?? []),
    );
    const restored = malachi(['restore', ...entries, '--apply', '--yes']);
    expect([restored.status, restored.stderr]).toEqual([0, '']);
    expect(nodes.map((name) => contentState(join(place, name)))).toEqual(before);

    const guessing = [...args, '--heal-bits', '--splice', '--apply'];
    for (const { segment, copies } of repair(guessing).segments) {
      const cluster = clusters.find((one) => one.segment === segment);
      for (const copy of copies) if (cluster) tally(seen, checkReconstructed(cluster, copy));
    }
    rmSync(place, { recursive: true });
  }
  expect([...seen.keys()]).toEqual(
    expect.arrayContaining(['healed', 'incomplete', 'mended', 'whole']),
  );
});
