import { describe, expect, test } from 'vitest';
import { decideSeal, type ScannedLogFile } from '../../../src/policy/overruns/seal-decision.js';
import {
  RECORD_BYTES,
  SEAL as seal,
  scannedFile as file,
} from '../../helpers/clusters/seal-inputs.js';

const blank = { classification: 'blank' } as const;
const torn = { classification: 'torn' } as const;
const fullLength = { classification: 'torn', mayBeRecord: true } as const;
const tornBeforeFrames = { classification: 'torn', framesBeyond: 2 } as const;
const rot = { classification: 'rot' } as const;
const outOfSequence = (record: number) => ({ firstOutOfSequencePosition: record * RECORD_BYTES });
const undecodable = (record: number) => ({ firstUnreadablePosition: record * RECORD_BYTES });

// The labels are those of the table in the comment of `decideSeal`.
describe('decideSeal', () => {
  test.each<[string, ScannedLogFile[], string, number, number]>([
    // case, files, outcome, stored records, dropped records
    ['[wrong-start] a start past the segment', [file(1, 9)], 'damaged', 0, 0],
    ['[discontinuous] a gap before the last file', [file(0, 4), file(5, 6)], 'damaged', 4, 0],
    ['[discontinuous] a gap up to the end', [file(0, 4), file(10, 6)], 'damaged', 4, 0],
    [
      '[discontinuous] a blank file in the middle',
      [file(0, 4), file(4, 0, blank), file(5, 6)],
      'damaged',
      4,
      0,
    ],
    ['[undecodable] an undecodable last record', [file(0, 12, undecodable(9))], 'damaged', 12, 0],
    [
      '[undecodable] an undecodable frame after fewer records',
      [file(0, 4, undecodable(4))],
      'damaged',
      4,
      0,
    ],
    ['[corrupt] rot before the file with the end', [file(0, 4, rot), file(4, 6)], 'damaged', 4, 0],
    ['[corrupt] rot below the end', [file(0, 9, rot)], 'damaged', 9, 0],
    [
      '[corrupt] torn below the end, followed by frames',
      [file(0, 9, tornBeforeFrames)],
      'damaged',
      9,
      0,
    ],
    ['[corrupt] torn before the last file', [file(0, 4, torn), file(4, 6)], 'damaged', 4, 0],
    ['[corrupt] rot before the last file', [file(0, 4, rot), file(5, 6)], 'damaged', 4, 0],
    ['[overlap] two files with the same records', [file(0, 10), file(5, 5)], 'damaged', 10, 0],
    ['[overrun] more records', [file(0, 12)], 'trimmed', 12, 2],
    ['[overrun] more records and rot', [file(0, 12, rot)], 'trimmed', 12, 2],
    ['[overrun] more records in another file', [file(0, 10), file(10, 1)], 'trimmed', 11, 1],
    [
      '[overrun] rot at the end, followed by records',
      [file(0, 10, rot), file(10, 1)],
      'trimmed',
      11,
      1,
    ],
    ['[overrun] a torn file past the end', [file(0, 11), file(11, 2, torn)], 'trimmed', 13, 3],
    ['[overrun] a gap past the end', [file(0, 11), file(20, 2)], 'trimmed', 13, 3],
    [
      '[overrun] an undecodable record past the end',
      [file(0, 12, undecodable(10))],
      'trimmed',
      12,
      2,
    ],
    ['[rot-after-seal] rot after the records', [file(0, 10, rot)], 'confirmed', 10, 0],
    [
      '[rot-after-seal] rot in a file past the records',
      [file(0, 10), file(10, 0, rot)],
      'confirmed',
      10,
      0,
    ],
    ['[exact] exactly the records', [file(0, 10)], 'fenced', 10, 0],
    ['[exact] a blank tail', [file(0, 10, blank)], 'fenced', 10, 0],
    ['[exact] a torn tail', [file(0, 10, torn)], 'fenced', 10, 0],
    ['[exact] a torn tail followed by frames', [file(0, 10, tornBeforeFrames)], 'fenced', 10, 0],
    ['[exact] a blank tail before the last file', [file(0, 4, blank), file(4, 6)], 'fenced', 10, 0],
    ['[exact] an empty file at the end', [file(0, 10), file(10, 0)], 'fenced', 10, 0],
    ['[short] fewer records', [file(0, 9)], 'short', 9, 0],
    ['[short] fewer records, blank', [file(0, 9, blank)], 'short', 9, 0],
    ['[short] fewer records, torn', [file(0, 9, torn)], 'short', 9, 0],
    ['[short] fewer records in two files', [file(0, 4), file(4, 1)], 'short', 5, 0],
    ['[short] nothing but zeros', [file(0, 0, blank)], 'short', 0, 0],
  ])('decides the outcome for %s', (_, files, outcome, heldRecords, droppedRecords) => {
    expect(decideSeal(files, seal, false)).toMatchObject({ outcome, heldRecords, droppedRecords });
  });

  test.each<[string, string, ScannedLogFile[], number[], number]>([
    // label, description, files, sizes of the retained files, removed files
    ['overrun', 'an overrun', [file(0, 4, blank), file(4, 7), file(11, 1)], [164, 246], 1],
    ['short', 'a short copy', [file(0, 4, blank), file(4, 1, torn)], [164, 41], 0],
    ['short', 'a full-length frame that looks torn', [file(0, 1, fullLength)], [48], 0],
    ['rot-after-seal', 'rot after the records', [file(0, 10, rot), file(10, 0)], [417, 0], 0],
    ['corrupt', 'rot below the end', [file(0, 4, rot), file(5, 7)], [171, 287], 0],
    ['out-of-sequence', 'a duplicate', [file(0, 12, outOfSequence(9))], [492], 0],
    ['undecodable', 'an undecodable record', [file(0, 12, undecodable(9))], [492], 0],
    ['overlap', 'overlapping files', [file(0, 10), file(5, 7)], [410, 287], 0],
    ['exact', 'a torn tail', [file(0, 10, torn), file(10, 0)], [410], 1],
  ])('[%s] fences %s, and retains every sealed record', (_label, _, files, sizes, removed) => {
    expect(decideSeal(files, seal, false)).toMatchObject({
      fence: true,
      keep: sizes.map((sizeBytes, at) => ({ file: files[at], sizeBytes })),
      remove: files.slice(files.length - removed),
    });
  });

  test('[discontinuous] fences a copy with a gap', () => {
    expect(decideSeal([file(0, 4), file(5, 5)], seal, false).fence).toBe(true);
  });

  test('[wrong-start] does not fence a copy that starts at the wrong offset', () => {
    expect(decideSeal([file(1, 9)], seal, false).fence).toBe(false);
  });

  test.each<[string, string, ScannedLogFile[]]>([
    ['no-files', 'no longer has a log file', []],
    ['wrong-start', '03.log does not start at the expected offset 2', [file(3, 7)]],
    ['discontinuous', '07.log does not start at the expected offset 6', [file(2, 4), file(7, 3)]],
    ['out-of-sequence', 'out-of-sequence records from byte 41', [file(2, 8, outOfSequence(1))]],
    ['undecodable', 'undecodable records from byte 82', [file(2, 8, undecodable(2))]],
    ['corrupt', '02.log is corrupt (rot) at byte 164', [file(2, 4, rot)]],
    ['overlap', '09.log does not start at the expected offset 10', [file(2, 8), file(9, 1)]],
    ['short', 'has 7 of 8 records: repair it', [file(2, 7)]],
    [
      'short-but-full',
      '7 records in 328 bytes, but the seal has 8',
      [file(2, 7, { logicalBytes: 328 })],
    ],
  ])('[%s] gives the reason "%s"', (_, reason, files) => {
    const later = { startOffset: 2n, endOffset: 10n, byteSize: 328n, lost: [] };
    expect(decideSeal(files, later, false).reason).toContain(reason);
  });

  test('[exact] discards corruption after the sealed records on request', () => {
    const decision = decideSeal([file(0, 10, rot)], seal, true);
    expect(decision).toMatchObject({ outcome: 'fenced', droppedRecords: 0, fence: true });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([410]);
  });

  test('[wrong-size] changes nothing if the records do not match the sealed size', () => {
    for (const files of [[file(0, 12)], [file(0, 10)], [file(0, 10, rot)]]) {
      const decision = decideSeal(files, { ...seal, byteSize: 409n }, true);
      expect(decision).toMatchObject({ outcome: 'damaged', fence: false, remove: [] });
      expect(decision.reason).toContain('410 bytes');
      expect(decision.keep.every(({ file: kept, sizeBytes }) => kept.sizeBytes === sizeBytes)).toBe(
        true,
      );
    }
  });

  test('[short-but-full] does not fence fewer records that have the sealed size', () => {
    const tooLarge = decideSeal([file(0, 9)], { ...seal, byteSize: 369n }, false);
    expect(tooLarge).toMatchObject({ outcome: 'damaged', fence: false });
  });

  test('[wrong-size] does not truncate if the sealed size is larger than the sealed records', () => {
    const decision = decideSeal([file(0, 12)], { ...seal, byteSize: 411n }, false);
    expect(decision).toMatchObject({ outcome: 'damaged', fence: false, droppedRecords: 0 });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([12 * RECORD_BYTES]);
  });

  test('[out-of-sequence] truncates such records only if they start at or after the sealed end', () => {
    const outcomeFrom = (record: number) =>
      decideSeal([file(0, 12, outOfSequence(record))], seal, false).outcome;
    expect([9, 10, 11].map(outcomeFrom)).toEqual(['damaged', 'trimmed', 'trimmed']);
  });

  test('a segment sealed at length 0 is settled at its start', () => {
    const empty = { startOffset: 10n, endOffset: 10n, byteSize: 0n, lost: [] };
    const decision = decideSeal([file(10, 2), file(12, 1)], empty, false);
    expect(decision).toMatchObject({ outcome: 'trimmed', heldRecords: 3, droppedRecords: 3 });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([0]);
    expect(decision.remove.map(({ name }) => name)).toEqual(['00000000000000000012.log']);
    expect(decideSeal([file(10, 0, blank)], empty, false).outcome).toBe('fenced');
    expect(decideSeal([file(10, 0, rot)], empty, false).outcome).toBe('confirmed');
    expect(decideSeal([file(11, 0)], empty, false).outcome).toBe('damaged');
  });

  test('[inverted-seal] refuses an end before the start', () => {
    expect(decideSeal([file(0, 1)], { ...seal, startOffset: 11n }, false)).toMatchObject({
      outcome: 'refused',
      reason: 'the end offset 10 is below the start offset 11',
    });
  });

  test('[no-files] reports a copy without files as stale', () => {
    expect(decideSeal([], seal, false)).toMatchObject({ outcome: 'stale', fence: false });
  });
});
