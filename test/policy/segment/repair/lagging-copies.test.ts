import { expect, test } from 'vitest';
import type { FileOutline } from '../../../../src/policy/segment/model/outline.js';
import {
  endOfLaggingCopy,
  nodesThatCatchUp,
  type LiveCopy,
  type Standing,
} from '../../../../src/policy/segment/repair/lagging-copies.js';

function file(baseOffset: bigint, records: number, facts: Partial<FileOutline> = {}): FileOutline {
  const bytes = records * 50;
  return {
    source: 0,
    format: 'record',
    baseOffset,
    sizeBytes: bytes,
    validBytes: bytes,
    records,
    verdict: 'clean',
    sealed: false,
    badIndex: false,
    namedEnd: null,
    unfinished: null,
    ...facts,
  };
}

const TORN = { verdict: 'torn', unfinished: 'dropped' } as const;
const SEALED = { sealed: true };

// The segment starts at offset 10. The columns after the files: the first offset copied, and the repaired end.
test.each<[string, FileOutline[], bigint | null, bigint, bigint | null]>([
  ['lacks the last record', [file(10n, 9)], 19n, 20n, 19n],
  ['is missing', [], 10n, 20n, 10n],
  ['has a blank tail', [file(10n, 9, { verdict: 'blank' })], 19n, 20n, 19n],
  ['has several files', [file(10n, 5, SEALED), file(15n, 2)], 17n, 20n, 17n],
  ['ends in a torn write', [file(10n, 9, TORN)], 19n, 20n, 19n],
  ['ends in a torn write that no copy has', [file(10n, 10, TORN)], null, 20n, 20n],
  ['keeps a torn write', [file(10n, 9, { ...TORN, unfinished: 'left' })], 19n, 20n, null],
  ['has records after a torn frame', [file(10n, 5, { verdict: 'torn' })], 15n, 20n, null],
  ['has a corrupt last record', [file(10n, 9, { verdict: 'rot' })], 19n, 20n, null],
  ['has a torn earlier file', [file(10n, 5, TORN), file(15n, 2)], 17n, 20n, null],
  ['lacks its first file', [file(15n, 2)], 10n, 20n, null],
  ['lacks the file before an empty one', [file(10n, 5, SEALED), file(18n, 0)], 15n, 20n, null],
  ['has an empty sealed file', [file(10n, 0, SEALED)], 10n, 20n, null],
  ['has a bad sealed index', [file(10n, 9, { ...SEALED, badIndex: true })], 19n, 20n, null],
  ['needs only a new index', [file(10n, 10, { badIndex: true })], null, 20n, null],
  ['has a record that is replaced', [file(10n, 9)], 18n, 20n, null],
  ['is truncated', [file(10n, 12, TORN)], null, 20n, null],
])('finds whether a copy only lags if it %s', (_, files, first, end, expected) => {
  const taken = first === null ? [] : [{ first }];
  expect(endOfLaggingCopy({ files, start: 10n, end, taken })).toBe(expected);
});

const COMPLETE: Standing = { kind: 'complete' };
const FAULTY: Standing = { kind: 'faulty' };
const at = (end: bigint): Standing => ({ kind: 'lagging', end });

// n1 is the primary, n2 is running and n3 is stopped. The flag: n1 has caught up since it was read.
test.each<[string, [Standing, Standing, Standing], boolean, string[]]>([
  ['the followers lag', [COMPLETE, at(9n), at(5n)], false, ['n2', 'n3']],
  ['a follower is corrupt', [COMPLETE, at(9n), FAULTY], false, ['n2']],
  ['the primary is corrupt', [FAULTY, COMPLETE, at(5n)], true, []],
  ['the primary was read before a write', [at(9n), COMPLETE, at(9n)], true, ['n1', 'n3']],
  ['a follower is still ahead of the primary', [at(9n), COMPLETE, at(5n)], false, []],
  ['the stopped follower is the longest', [at(9n), at(9n), COMPLETE], true, []],
  ['the stopped follower is ahead, but not the longest', [at(7n), COMPLETE, at(8n)], true, []],
])('finds the nodes that catch up if %s', (_, standings, hasCaughtUp, expected) => {
  const copies = standings.map((standing, index): LiveCopy => ({
    node: `n${index + 1}`,
    isRunning: index < 2,
    standing,
  }));
  expect(nodesThatCatchUp(copies, 'n1', () => hasCaughtUp)).toEqual(expected);
});
