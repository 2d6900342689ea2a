/* The decisions of a salvage for what only release 0.30 writes. `salvage-notation.ts` explains the tables. */
import { describe, expect, test } from 'vitest';
import {
  findingsOf,
  salvaged,
  type Circumstances,
  type SalvageCase,
} from '../../../helpers/raft/salvage-notation.js';

const atVersion = (version: number): Circumstances => ({
  versions: [{ index: 0, version }],
  machineVersion: version,
  hasNewRelease: true,
});
const CURRENT = atVersion(21);
const PINNED = atVersion(13);
const NO_ELECTION = { versions: [], machineVersion: null, hasNewRelease: true };
const OLD_RELEASE = { ...NO_ELECTION, hasNewRelease: false };

const ALL_KEYS = 'keys=0-255';
const [LOWER, UPPER] = ['keys=0-127', 'keys=128-255'];
const OPEN = 'create, register s0 0';
const SKIPPED = 2 ** 40;

function testCases(cases: SalvageCase[]): void {
  test.each(cases)('%s', (...[, log, copies, more = CURRENT]) => {
    expect(salvaged(log, copies, more)).toBe(log);
  });
}

describe('the first range', () => {
  testCases([
    ['is restored', '+floors 1, +create 8, +register r1s0 0', `r1s0 0-5 ${ALL_KEYS}`, NO_ELECTION],
    ['precedes a surviving creation', 'gap, +floors 5, create, register r5s0 0', 'r5s0 0-5'],
    ['follows from a surviving floor', 'floors 5, create, register r5s0 0', 'r5s0 0-5'],
    [
      'stays 0 if that fits, so that the version need not rise',
      '+create 8, +split r0, +register r1s0 0',
      `r1s0 0-5 ${LOWER}`,
      NO_ELECTION,
    ],
    [
      'stays 0 for the halves of an expired range',
      '+create 8, +split r0, +register r1s0 0, +register r2s0 0',
      `r1s0 0-5 ${LOWER}, r2s0 0-5 ${UPPER}`,
    ],
    [
      'can have expired after a split',
      '+floors 1, +create 8, +split r1, +register r2s0 0, +register r3s0 0',
      `r2s0 0-5 ${LOWER}, r3s0 0-5 ${UPPER}`,
    ],
    [
      'is 0 again for a topic that is copied back below the floor',
      '+create 8, floors 5, +register s0 0',
      's0 0-5',
    ],
    [
      'drops a position if the range may have had parents',
      'gap, +floors 3, +create 8, -commit r3 0 4, +register r3s0 0',
      `r3s0 0-5 ${ALL_KEYS}`,
    ],
    [
      'keeps a position if the range follows the creation',
      'gap, +floors 3, create, register r3s0 0, commit r3 0 4',
      'r3s0 0-5',
    ],
  ]);

  test.each([
    ['a pinned log', PINNED],
    ['files without a sign of 0.30', OLD_RELEASE],
  ])('is not raised for %s', (_, release) => {
    expect(() => salvaged('', `r1s0 0-5 ${ALL_KEYS}`, release)).toThrow(
      /fits the keys.*move topic/,
    );
  });
});

describe('a deleted topic', () => {
  const AGAIN = `s0 0-5, r1s0 0-3 ${ALL_KEYS}`;
  const BOTH_FENCED = `s0 0-5 fenced, r1s0 0-3 ${ALL_KEYS}`;

  testCases([
    ['stays deleted', `${OPEN}, retire 0`, 's0 0-5'],
    ['stays deleted without its creation', 'gap, retire 0, +floors 1', 's0 0-5'],
    ['is not joined to its successor', `${OPEN}, retire 0, +create 8, +register r1s0 0`, AGAIN],
    ['ignores a retry', `${OPEN}, retire 0, create, register r1s0 0, !retire 0`, AGAIN],
    ['ignores an old broker', `${OPEN}, retire 0, create, register r1s0 0, seal s0 5`, AGAIN],
    ['stays under a legal hold', `${OPEN}, hold, !retire 0`, 's0 0-5'],
    [
      'stays if it was written to afterwards',
      `${OPEN}, gap, !retire 0, seal s0 5, register s1 5`,
      's0 0-5, s1 5-7',
    ],
    [
      'is deleted although its first range is lost',
      'gap, create, register r4s0 0, retire 4, +retire, +floors 5',
      'r4s0 0-5',
    ],
    ['shows by its active segment', `${OPEN}, gap, +retire, create, register r1s0 0`, AGAIN],
    ['shows without any entry', '+floors 1, +create 8, +register r1s0 0', AGAIN, NO_ELECTION],
    [
      'shows although its successor fits one half',
      '+floors 1, +create 8, +register r1s0 0',
      `s0 0-5, r1s0 0-3 ${LOWER}`,
    ],
    [
      'shows although its successor looks like a merge',
      '+floors 3, +create 8, +register r3s0 0',
      `s0 0-5 fenced, r1s0 0-5 ${LOWER}, r2s0 0-5 ${UPPER}, r3s0 0-3 ${ALL_KEYS}`,
    ],
    ['shows by two ranges with all keys', '+floors 1, +create 8, +register r1s0 0', BOTH_FENCED],
    [
      'shows after the sweep',
      `${OPEN}, gap, +retire, +create 8, register r1s0 0`,
      `r1s0 0-3 ${ALL_KEYS}`,
    ],
    [
      'is not presumed for a parent whose fence may be on a lost volume',
      '+create 8, +register s0 0 n1+n2, +seal s0 5, +split r0, +register r1s0 0 n1+n2',
      `s0 0-5 n1+n2, r1s0 0-3 n1+n2 ${LOWER}`,
    ],
    [
      'is not presumed if an earlier seal has left no fence either',
      '+create 8, +register s0 0, +seal s0 5, +register s1 5, +seal s1 2, +split r0, +register r1s0 0',
      `s0 0-5, s1 5-7, r1s0 0-3 ${LOWER}`,
    ],
    [
      'shows if every earlier seal has left a fence',
      '+floors 1, +create 8, +register r1s0 0',
      `s0 0-5 fenced, s1 5-7, r1s0 0-3 ${LOWER}`,
    ],
    [
      'is not presumed if both halves follow',
      '+create 8, +register s0 0, +seal s0 5, +split r0, +register r1s0 0, +register r2s0 0',
      `s0 0-5, r1s0 0-3 ${LOWER}, r2s0 0-3 ${UPPER}`,
    ],
    [
      "starts its successor's consumer groups above its own epochs",
      `${OPEN}, open, retire 0, create, register r1s0 0, open, fenced 3 r1`,
      AGAIN,
    ],
    [
      "gets its successor's lost openings",
      `${OPEN}, open, retire 0, create, register r1s0 0, open, gap, fenced 4 r1, +open`,
      AGAIN,
    ],
  ]);

  test.each([
    ['a volume is empty', `s0 0-5 n1+n2, r1s0 0-3 n1+n2 ${LOWER}`, CURRENT],
    ['a node is lost', `s0 0-5, r1s0 0-3 ${LOWER}`, { ...CURRENT, absentVolumes: 1 }],
    ['fences are missing', `s0 0-5, s1 5-7, r1s0 0-3 ${LOWER}`, CURRENT],
  ])('is only suspected if %s', (_, copies, circumstances) => {
    expect(findingsOf('', copies, circumstances)).toEqual(['joined_topic orders-r1']);
  });

  test('is not suspected after a split that has left a fence', () => {
    expect(findingsOf('', `s0 0-5 fenced, r1s0 0-3 ${LOWER}`, CURRENT)).toEqual([]);
  });

  test('is named unless its deletion survives', () => {
    expect(findingsOf('', AGAIN, CURRENT)).toEqual(['deleted_topic orders-r0-s0']);
    expect(findingsOf(`${OPEN}, retire 0`, AGAIN, CURRENT)).toEqual([]);
  });

  test.each([
    [
      'the ranges may just have other key bits',
      '',
      `r1s0 0-5 ${ALL_KEYS} fenced, r2s0 0-5 keys=0-255 fenced, s0 0-5 fenced`,
      /created again at r2.*the ranges of topic orders below r2/,
    ],
    ['it is under a legal hold', `${OPEN}, hold`, AGAIN, /move topic orders/],
  ])('is not presumed if %s', (_, log, copies, reason) => {
    expect(() => salvaged(log, copies, CURRENT)).toThrow(reason);
  });
});

describe('a declared loss', () => {
  const HOLE = 's0 0-5 n1 hole=2';

  testCases([
    ['survives', 'create, register s0 0 n1, lose s0 5 2', HOLE],
    ['follows from a manifest', '+create 8, +register s0 0 n1, +lose s0 5 2', HOLE, NO_ELECTION],
    [
      'is declared on one replica, and keeps the copies that healing has made',
      '+create 8, +register s0 0 n1+n2, +replicas s0 n1, +lose s0 5 2, +replicas s0 n1+n2',
      `${HOLE}, s0 0-5 n2`,
    ],
    [
      'takes effect after a lost registration',
      'create, gap, +register s0 0 n1+n2, +replicas s0 n1, +lose s0 5 2, +replicas s0 n1+n2, !lose s0 5 2',
      `${HOLE}, s0 0-5 n2`,
    ],
  ]);

  test('is refused below the machine version that it needs', () => {
    expect(() => salvaged('create, register s0 0 n1', HOLE, atVersion(14))).toThrow(
      'orders-r0-s0 needs machine version 15, but the surviving Raft state has only version 14',
    );
  });
});

describe("an operator's seal", () => {
  const NEXT = `s1 ${SKIPPED + 5}-${SKIPPED + 7}`;
  const RETURNED = `s0 0-5 n1, s0 0-8 n2+n3, ${NEXT}`;

  testCases([
    ['survives', `${OPEN}, block s0 5, register s1 ${SKIPPED + 5}`, RETURNED],
    ['survives as the last entry', `${OPEN}, block s0 5`, 's0 0-5 n1, s0 0-8 n2+n3'],
    [
      'follows from the next segment',
      `${OPEN}, +block s0 5, +register s1 ${SKIPPED + 5}`,
      RETURNED,
    ],
    [
      'gets the replicas that it expects',
      'create, gap, +register s0 0 n2+n3+n1, +replicas s0 n1+n2+n3, +block s0 5, !block s0 5',
      's0 0-5 n1, s0 0-8 n2+n3',
    ],
  ]);
});

describe('a deletion by TTL', () => {
  const FIRST = `${OPEN}, seal s0 5`;
  const ENDS = 's0 0-5, s2 9-12';
  const FILLED = `${FIRST}, gap, +register s1 5, +seal s1 4 156, register s2 9`;

  testCases([
    [
      'spares older segments',
      `${FIRST}, register s1 5, sealttl s1 4, register s2 9, gap, expire s1`,
      ENDS,
    ],
    [
      'is replaced if the seal is lost',
      `${FIRST}, register s1 5, gap, +seal s1 4 156, register s2 9, +delete s1, !expire s1`,
      ENDS,
    ],
    [
      'follows the next registration',
      `${FIRST}, register s1 5, sealttl s1 4, gap, +register s2 9, expire s1`,
      ENDS,
    ],
    [
      'is presumed for a segment that could expire',
      `${FIRST}, register s1 5, sealttl s1 4, register s2 9, gap, seal s2 3, +delete s1`,
      ENDS,
    ],
    ['is presumed in a topic with TTLs', `${FILLED}, +delete s1`, 's0 0-5 ttl, s2 9-12'],
    ['is not presumed in any other topic', FILLED, ENDS],
    [
      'is not presumed if a lost volume may have had the only copy',
      '+create 8, +register s0 0 n1, +seal s0 5, +register s1 5 n1, +seal s1 4 156, +register s2 9 n2',
      's0 0-5 n1 ttl, s2 9-12 n2',
    ],
    [
      'is presumed although a minority of the volumes is lost',
      `${FILLED}, +delete s1`,
      's0 0-5 ttl, s2 9-12',
      { ...CURRENT, absentVolumes: 1 },
    ],
    ['is not presumed below its machine version', FILLED, 's0 0-5 ttl, s2 9-12', atVersion(20)],
    [
      'is not presumed for a segment that could not expire',
      `${FIRST}, register s1 5, seal s1 4, register s2 9, gap, seal s2 3`,
      's0 0-5 ttl, s2 9-12',
    ],
  ]);
});
