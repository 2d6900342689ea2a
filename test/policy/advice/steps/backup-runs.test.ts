import { expect, test } from 'vitest';
import { runsToList } from '../../../../src/policy/advice/steps/backup-runs.js';
import type { Run } from '../../../../src/policy/segment/frame-runs/catalogue.js';

const RUN_BYTES = 100;

/** A file is written as the offsets of its runs. `?` marks a run that does not fit its position, and `_` is blank space. */
function listedRuns(file: string, baseOffset: bigint | null): string {
  const words = file.split(' ');
  const entries = words.flatMap((word, at) => {
    const [, first, last] = /^(\d+)-(\d+)/.exec(word) ?? [];
    if (first === undefined) return [];
    const run: Run = {
      file: 0,
      chain: false,
      firstOffset: BigInt(first),
      records: Number(last) - Number(first) + 1,
      position: at * RUN_BYTES,
      bytes: RUN_BYTES,
      marks: [],
    };
    return { word, run };
  });
  const runs = entries.map(({ run }) => run);
  const disproven = new Set(entries.flatMap(({ word, run }) => (word.endsWith('?') ? run : [])));
  const files = [{ baseOffset, sizeBytes: words.length * RUN_BYTES }];

  const listed = runsToList(files, runs, disproven);
  return listed.map((run) => entries[runs.indexOf(run)]?.word).join(' ');
}

test.each<[string, string, string, bigint | null]>([
  ['runs that fit their position', '10-14 16-19 _', '10-14 16-19', 10n],
  ['a run after a compressed batch', '10-14 900-904? _', '10-14 900-904?', 10n],
  ['a run after a compressed first batch', '900-904? _', '900-904?', 10n],
  ['a run that repeats a torn write and continues', '10-14 15-16? _', '10-14 15-16?', 10n],
  ['a frame in the value of the corrupt record', '10-14 15-15? _', '10-14', 10n],
  ['a frame in the value of the first record', '10-10? _', '', 10n],
  ['a run that extends a longer, foreign one', '10-14 20-39 37-43? _', '10-14 20-39 37-43?', 10n],
  ['frames that end with the run before them', '10-14 12-14? _', '10-14', 10n],
  ['frames with earlier offsets', '10-14 3-5? _', '10-14', 10n],
  ['frames that precede the last run', '10-14 20-24 17-18? _', '10-14 20-24', 10n],
  ['frames that precede the name of the file', '3-5? 20-24 _', '20-24', 10n],
  ['a first run in a file without an offset', '0-0? _', '0-0?', null],
  ['a run that the next run continues', '10-14 17-19? 20-24 _', '10-14 17-19? 20-24', 10n],
  ['a run that begins just before the next', '10-14 19-21? 20-24 _', '10-14 19-21? 20-24', 10n],
  ['frames that begin with the next run', '10-14 20-21? 20-24 _', '10-14 20-24', 10n],
  ['frames with later offsets than the next run', '10-14 90-92? 20-24 _', '10-14 20-24', 10n],
  ['a run out of order that ends the file', '10-14 3-5?', '10-14 3-5?', 10n],
])('selects among %s', (_, file, expected, baseOffset) => {
  expect(listedRuns(file, baseOffset)).toBe(expected);
});
