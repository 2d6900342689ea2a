import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { JudgedSegment } from '../../../src/operations/judging/judged-segment.js';
import type { CopyMend } from '../../../src/policy/repair/mend-plan.js';
import type { DamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { makeDamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { randomFrom } from '../../helpers/records/random.js';
import {
  allFiles,
  carryOut,
  judgeCluster,
  storedBytes,
  wholeFrames,
} from '../../helpers/operations/repairing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const CLUSTERS = Number(process.env['REPAIR_CLUSTERS'] ?? 200);
const FIRST = Number(process.env['REPAIR_FIRST'] ?? 1);

function eachCluster(check: (cluster: DamagedCluster, seed: number) => void): void {
  const directory = tempDirectory();
  for (let seed = FIRST; seed < FIRST + CLUSTERS; seed++) {
    const place = join(directory, `${seed}`);
    mkdirSync(place);
    check(makeDamagedCluster(randomFrom(seed), place), seed);
    rmSync(place, { recursive: true });
  }
}

/** Which frames an independent reading finds, by their offsets. */
function versionsByOffset(cluster: DamagedCluster): Map<bigint, Set<string>> {
  const versions = new Map<bigint, Set<string>>();
  for (const path of allFiles(cluster)) {
    for (const { offset, bytes } of wholeFrames(path)) {
      versions.set(offset, (versions.get(offset) ?? new Set()).add(bytes.toString('hex')));
    }
  }
  return versions;
}

function mendsOf({ copies }: JudgedSegment): CopyMend[] {
  return copies.flatMap(({ judgement }) => judgement?.mend ?? []);
}

describe('random clusters of a sealed segment', () => {
  it('are put together of all that is whole, of nothing else, and once', () => {
    const seen = new Map<string, number>();
    eachCluster((cluster, seed) => {
      const { start, truth } = cluster;
      const endOffset = start + BigInt(truth.length);
      const whole = Buffer.concat(truth);
      const seal = { startOffset: start, endOffset, byteSize: BigInt(whole.length) };
      const versions = versionsByOffset(cluster);
      const answer = judgeCluster(cluster, seal);
      const isSpared = (offset: bigint, frame: Buffer): boolean =>
        versions.get(offset)?.has(frame.toString('hex')) === true;
      const known = truth.every((frame, n) => isSpared(start + BigInt(n), frame));
      const plain = truth.every((_, n) => (versions.get(start + BigInt(n))?.size ?? 0) < 2);
      for (const { judgement, replica } of answer.copies) {
        const outcome = judgement?.outcome ?? 'none';
        const what = `seed ${seed}, ${replica}`;
        seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
        if (known && plain) expect(['whole', 'mended'], what).toContain(outcome);
        if (!known) expect(['incomplete', 'conflict'], what).toContain(outcome);
      }
      for (const { first, last } of answer.missing) {
        for (let offset = first; offset <= last; offset++) {
          const frame = truth[Number(offset - start)] ?? Buffer.alloc(0);
          expect(isSpared(offset, frame), `seed ${seed}, ${offset} is missing`).toBe(false);
        }
      }
      for (const { offset } of answer.conflicts) {
        expect(versions.get(offset)?.size, `seed ${seed}, ${offset}`).toBeGreaterThan(1);
      }
      const mends = mendsOf(answer);
      carryOut(mends);
      for (const { directory } of mends) {
        expect(storedBytes(directory).equals(whole), `seed ${seed}, ${directory}`).toBe(true);
      }
      const second = judgeCluster(cluster, seal);
      expect(mendsOf(second), `seed ${seed}, again`).toEqual([]);
    });
    expect([...seen.keys()]).toEqual(expect.arrayContaining(['incomplete', 'mended', 'whole']));
  });
});

describe('random clusters of a log that goes on', () => {
  it('have their holes filled, and nothing added behind their ends', () => {
    const seen = new Map<string, number>();
    eachCluster((cluster, seed) => {
      const { start, truth, segment, roots } = cluster;
      const before = new Map(
        [...roots].map(([node, root]) => [node, ownFrames(join(root, segment))]),
      );
      const versions = versionsByOffset(cluster);
      const answer = judgeCluster(cluster, null);
      const lured = new Set<string>();
      for (const { replica, judgement } of answer.copies) {
        const outcome = judgement?.outcome ?? 'none';
        seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
        const own = before.get(replica ?? '') ?? [];
        const mend = judgement?.mend;
        if (!mend) continue;
        const what = `seed ${seed}, ${replica}`;
        const wanted = truth.slice(
          Number(mend.startOffset - start),
          Number(mend.endOffset - start),
        );
        expect(BigInt(wanted.length), what).toBe(mend.endOffset - mend.startOffset);
        // Every whole record of the copy that is one of the log's is among them.
        for (const { offset, bytes } of own) {
          if (truth[Number(offset - start)]?.equals(bytes) !== true) continue;
          expect(offset >= mend.startOffset && offset < mend.endOffset, what).toBe(true);
        }
        for (const [n, frame] of wanted.entries()) {
          const known = versions.get(mend.startOffset + BigInt(n));
          // Where the record itself is whole nowhere, a lure at its offset may be all there is to see.
          if (known && !known.has(frame.toString('hex'))) lured.add(mend.directory);
          expect(known?.size, what).toBeGreaterThan(0);
        }
      }
      const mends = mendsOf(answer);
      carryOut(mends);
      for (const { directory, startOffset, endOffset } of mends) {
        const wanted = truth.slice(Number(startOffset - start), Number(endOffset - start));
        const what = `seed ${seed}, ${directory}`;
        const isTrue = storedBytes(directory).equals(Buffer.concat(wanted));
        expect(isTrue || lured.has(directory), what).toBe(true);
      }
      expect(mendsOf(judgeCluster(cluster, null)), `seed ${seed}, again`).toEqual([]);
    });
    expect([...seen.keys()]).toEqual(expect.arrayContaining(['incomplete', 'mended', 'whole']));
  });
});

function ownFrames(directory: string): { offset: bigint; bytes: Buffer }[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .flatMap((name) => wholeFrames(join(directory, name)));
}
