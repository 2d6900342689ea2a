import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { SegmentRebuild } from '../../../src/engine/repair/segment-rebuild.js';
import type { CopyRebuild } from '../../../src/policy/segment/model/rebuild.js';
import { makeDamagedCluster, type DamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { faultStream, misdirectWrite } from '../../helpers/ledger/faults.js';
import { checkSeed, isUnverified, offsetsInPlace } from '../../helpers/ledger/ledger.js';
import { plainRecords } from '../../helpers/records/plain-records.js';
import { randomFrom } from '../../helpers/records/random.js';
import {
  allFiles,
  applyPlans,
  assessCluster,
  storedBytes,
} from '../../helpers/operations/repairing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { containsOffset } from '../../../src/basics/offset-ranges.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(200);

const SEEDS = Array.from({ length: CLUSTERS }, (_, n) => FIRST_SEED + n);
const VARIANTS = [
  {
    title: 'corruption',
    seeds: [802407, 802144, 42001099, 42001841, ...SEEDS],
    hasFaults: false,
  },
  {
    title: 'added faults',
    seeds: [42002650, 7051, 7241, 7619, 8198, 8336, ...SEEDS],
    hasFaults: true,
  },
];

/** Checks every seed and reports all failures together. */
async function eachCluster(
  { seeds, hasFaults }: (typeof VARIANTS)[number],
  check: (cluster: DamagedCluster, seed: number) => void,
): Promise<void> {
  const directory = tempDirectory();
  const failures: string[] = [];
  for (const seed of seeds) {
    const place = join(directory, `${seed}`);
    mkdirSync(place);
    const cluster = makeDamagedCluster(randomFrom(seed), place);
    const { roots, segment, start, truth } = cluster;
    const random = faultStream(seed);
    const copy = join(place, `n${1 + random(roots.size)}`, segment);
    const faults = hasFaults ? misdirectWrite(random, copy, start, truth.length) : [];
    await checkSeed(`repair-${seed}${hasFaults ? '-faults' : ''}`, place, faults, () =>
      check(cluster, seed),
    ).catch((error: unknown) => failures.push(String(error)));
    rmSync(place, { recursive: true });
  }
  expect(failures).toEqual([]);
}

/**
 * Returns the offsets at which nothing tells a true record from a foreign one: no replica has it before any
 * corruption, and a file with foreign frames has it or a rival. Example: a file has 0 to 8, a misdirected write with
 * 18 to 22, and then 15 and 16. Either run can be the foreign one.
 */
function contestedOffsets(cluster: DamagedCluster): Set<bigint> {
  const files = allFiles(cluster);
  const ofReplicas = files.filter(
    (path) => !cluster.donors.some((donor) => path.startsWith(donor)),
  );
  const readable = new Set(ofReplicas.flatMap(offsetsBeforeCorruption));
  const besideForeign = files
    .map((path) => plainRecords(path).map(({ bytes }) => bytes))
    .filter((frames) => frames.some((frame) => frame.includes('foreign')))
    .flatMap((frames) => frames.map((frame) => frame.readBigUInt64BE(10)));
  return new Set(besideForeign).difference(readable);
}

/** The offsets of the frames that follow each other in sequence from the start of a file. */
function offsetsBeforeCorruption(path: string): bigint[] {
  const offsets: bigint[] = [];
  let rest = readFileSync(path);
  for (const { bytes } of plainRecords(path)) {
    const offset = bytes.readBigUInt64BE(10);
    const isNext = offset === (offsets.at(-1) ?? offset - 1n) + 1n;
    if (!isNext || !rest.subarray(0, bytes.length).equals(bytes)) break;

    offsets.push(offset);
    rest = rest.subarray(bytes.length);
  }
  return offsets;
}

/** A displaced or contested record may be reported as unverified. Any other at its original position may not. */
function excusedOffsets(
  cluster: DamagedCluster,
  result: SegmentRebuild,
  contested: ReadonlySet<bigint>,
): (offset: bigint) => boolean {
  const inPlace = offsetsInPlace(cluster, allFiles(cluster));
  return (offset) =>
    (!inPlace.has(offset) || contested.has(offset)) && isUnverified(result, offset);
}

/** The frames found by an independent reading, by offset. */
function versionsByOffset(cluster: DamagedCluster): Map<bigint, Set<string>> {
  const versions = new Map<bigint, Set<string>>();
  for (const path of allFiles(cluster)) {
    for (const { bytes } of plainRecords(path)) {
      // Use the stored offset: a file that has lost an entire record shifts the later ones.
      const offset = bytes.readBigUInt64BE(10);
      versions.set(offset, (versions.get(offset) ?? new Set()).add(bytes.toString('hex')));
    }
  }
  return versions;
}

/** Conflicts that are neither a question about unproven records nor between two stored versions. */
function falseConflicts(
  { conflicts }: SegmentRebuild,
  versions: Map<bigint, Set<string>>,
  contested: ReadonlySet<bigint>,
): bigint[] {
  const isForeign = (hex: string): boolean => Buffer.from(hex, 'hex').includes('foreign');
  const hasRival = (offset: bigint): boolean => {
    const stored = [...(versions.get(offset) ?? [])];
    return stored.some(isForeign) || (contested.has(offset) && stored.length > 1);
  };
  return conflicts
    .filter(({ cause, offset }) => cause !== 'unproven' && !hasRival(offset))
    .map(({ offset }) => offset);
}

function repairPlansOf({ copies }: SegmentRebuild): CopyRebuild[] {
  return copies.flatMap(({ assessment }) => assessment?.rebuild ?? []);
}

describe.each(VARIANTS)('random clusters of a sealed segment, with $title', (variant) => {
  it('are rebuilt idempotently from exactly the intact records', async () => {
    const seen = new Map<string, number>();
    await eachCluster(variant, (cluster, seed) => {
      const { start, truth } = cluster;
      const endOffset = start + BigInt(truth.length);
      const whole = Buffer.concat(truth);
      const seal = { startOffset: start, endOffset, byteSize: BigInt(whole.length), lost: [] };
      const versions = versionsByOffset(cluster);
      const answer = assessCluster(cluster, seal);
      const contested = contestedOffsets(cluster);
      const isExcused = excusedOffsets(cluster, answer, contested);
      const isSpared = (offset: bigint, frame: Buffer): boolean =>
        versions.get(offset)?.has(frame.toString('hex')) === true;
      const known = truth.every((frame, n) => isSpared(start + BigInt(n), frame));
      const isVerified = truth.every((_, n) => !isExcused(start + BigInt(n)));
      const needsChoice = answer.conflicts.some(({ offset }) => contested.has(offset));
      for (const { assessment, replica } of answer.copies) {
        const outcome = assessment?.outcome ?? 'none';
        const what = `seed ${seed}, ${replica}`;
        seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
        if (needsChoice) expect(outcome, what).toBe('conflict');
        else if (known && isVerified) expect(['whole', 'mended'], what).toContain(outcome);
        if (!known)
          expect(outcome, what).toBe(answer.conflicts.length > 0 ? 'conflict' : 'incomplete');
      }
      for (const { first, last } of answer.missing) {
        for (let offset = first; offset <= last; offset++) {
          const frame = truth[Number(offset - start)] ?? Buffer.alloc(0);
          expect(
            isSpared(offset, frame) && !isExcused(offset),
            `seed ${seed}, ${offset} is missing`,
          ).toBe(false);
        }
      }
      expect(falseConflicts(answer, versions, contested), 'conflicts in a single history').toEqual(
        [],
      );
      expect(
        answer.conflicts.filter(({ cause, offset }) => cause && known && !contested.has(offset)),
        'needless questions',
      ).toEqual([]);
      const repairPlans = repairPlansOf(answer);
      applyPlans(repairPlans);
      for (const { directory } of repairPlans) {
        expect(storedBytes(directory).equals(whole), `seed ${seed}, ${directory}`).toBe(true);
      }
      const second = assessCluster(cluster, seal);
      expect(repairPlansOf(second), `seed ${seed}, again`).toEqual([]);
    });
    expect([...seen.keys()]).toEqual(expect.arrayContaining(['incomplete', 'mended', 'whole']));
  });
});

describe.each(VARIANTS)('random clusters of an active segment, with $title', (variant) => {
  it('have their holes repaired and nothing appended', async () => {
    const seen = new Map<string, number>();
    await eachCluster(variant, (cluster, seed) => {
      const { start, truth, segment, roots } = cluster;
      const before = new Map(
        [...roots].map(([node, root]) => [node, ownFrames(join(root, segment))]),
      );
      const versions = versionsByOffset(cluster);
      const answer = assessCluster(cluster, null);
      const contested = contestedOffsets(cluster);
      const isExcused = excusedOffsets(cluster, answer, contested);
      expect(falseConflicts(answer, versions, contested), 'conflicts in a single history').toEqual(
        [],
      );
      const isListed = (offset: bigint): boolean =>
        variant.hasFaults &&
        answer.unproven?.some(({ kept, offsets }) => kept && containsOffset(offsets, offset)) ===
          true;
      const mayBeForeign = (offset: bigint): boolean =>
        !isProduced(offset) || (contested.has(offset) && isExcused(offset));
      /** A copy may keep a foreign tail of its own, if the result lists it, and any true record that it displaces. */
      const trueEnd = ({ endOffset }: CopyRebuild): bigint => {
        while (isListed(endOffset - 1n) && mayBeForeign(endOffset - 1n)) endOffset--;
        return endOffset;
      };
      const isProduced = (offset: bigint): boolean =>
        versions.get(offset)?.has(truth[Number(offset - start)]?.toString('hex') ?? '') === true;
      for (const { replica, assessment } of answer.copies) {
        const outcome = assessment?.outcome ?? 'none';
        seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
        const own = before.get(replica ?? '') ?? [];
        const plan = assessment?.rebuild;
        if (!plan) continue;
        const what = `seed ${seed}, ${replica}`;
        const wanted = truth.slice(Number(plan.startOffset - start), Number(trueEnd(plan) - start));
        expect(BigInt(wanted.length), `${what}: extended to ${plan.endOffset}`).toBe(
          trueEnd(plan) - plan.startOffset,
        );
        // Every intact record of the copy that belongs to the log is preserved.
        for (const { offset, bytes } of own) {
          if (truth[Number(offset - start)]?.equals(bytes) !== true || isExcused(offset)) continue;
          expect(
            offset >= plan.startOffset && offset < plan.endOffset,
            `${what}: dropped ${offset}`,
          ).toBe(true);
        }
        for (const [n, frame] of wanted.entries()) {
          const offset = plan.startOffset + BigInt(n);
          expect(
            versions.get(offset)?.has(frame.toString('hex')),
            `${what}: invented ${offset}`,
          ).toBe(true);
        }
      }
      const repairPlans = repairPlansOf(answer);
      applyPlans(repairPlans);
      for (const plan of repairPlans) {
        const { directory, startOffset, endOffset } = plan;
        const wanted = Buffer.concat(
          truth.slice(Number(startOffset - start), Number(trueEnd(plan) - start)),
        );
        const what = `seed ${seed}, ${directory}`;
        const isTrue = storedBytes(directory)
          .subarray(0, trueEnd(plan) < endOffset ? wanted.length : undefined)
          .equals(wanted);
        expect(isTrue, what).toBe(true);
      }
      expect(repairPlansOf(assessCluster(cluster, null)), `seed ${seed}, again`).toEqual([]);
    });
    expect([...seen.keys()]).toEqual(expect.arrayContaining(['incomplete', 'mended', 'whole']));
  });
});

function ownFrames(directory: string): { offset: bigint; bytes: Buffer }[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .flatMap((name) => plainRecords(join(directory, name)));
}
