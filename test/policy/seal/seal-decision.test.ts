import { describe, expect, test } from 'vitest';
import { decideSeal, type ScannedLogFile } from '../../../src/policy/seal/seal-decision.js';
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
const undecodable = (record: number) => ({ firstUnreadablePosition: record * RECORD_BYTES });

describe('decideSeal', () => {
  test.each<[string, ScannedLogFile[], string, number, number]>([
    // description, files, outcome, stored records, dropped records
    ['more records', [file(0, 12)], 'trimmed', 12, 2],
    ['more records and rot', [file(0, 12, rot)], 'trimmed', 12, 2],
    ['more records in another file', [file(0, 10), file(10, 1)], 'trimmed', 11, 1],
    ['rot at the end, followed by records', [file(0, 10, rot), file(10, 1)], 'trimmed', 11, 1],
    ['a torn file past the end', [file(0, 11), file(11, 2, torn)], 'trimmed', 13, 3],
    ['a gap past the end', [file(0, 11), file(20, 2)], 'trimmed', 13, 3],
    ['exactly the records', [file(0, 10)], 'fenced', 10, 0],
    ['a blank tail', [file(0, 10, blank)], 'fenced', 10, 0],
    ['a torn tail', [file(0, 10, torn)], 'fenced', 10, 0],
    ['a torn tail followed by frames', [file(0, 10, tornBeforeFrames)], 'fenced', 10, 0],
    ['a blank tail before the last file', [file(0, 4, blank), file(4, 6)], 'fenced', 10, 0],
    ['an empty file at the end', [file(0, 10), file(10, 0)], 'fenced', 10, 0],
    ['rot after the records', [file(0, 10, rot)], 'confirmed', 10, 0],
    ['rot in a file past the records', [file(0, 10), file(10, 0, rot)], 'confirmed', 10, 0],
    ['rot before the file with the end', [file(0, 4, rot), file(4, 6)], 'damaged', 4, 0],
    ['an undecodable last record', [file(0, 12, undecodable(9))], 'damaged', 12, 0],
    ['an undecodable record past the end', [file(0, 12, undecodable(10))], 'trimmed', 12, 2],
    ['an undecodable frame after fewer records', [file(0, 4, undecodable(4))], 'damaged', 4, 0],
    ['fewer records', [file(0, 9)], 'short', 9, 0],
    ['fewer records, blank', [file(0, 9, blank)], 'short', 9, 0],
    ['fewer records, torn', [file(0, 9, torn)], 'short', 9, 0],
    ['fewer records in two files', [file(0, 4), file(4, 1)], 'short', 5, 0],
    ['nothing but zeros', [file(0, 0, blank)], 'short', 0, 0],
    ['rot below the end', [file(0, 9, rot)], 'damaged', 9, 0],
    ['torn below the end, followed by frames', [file(0, 9, tornBeforeFrames)], 'damaged', 9, 0],
    ['torn before the last file', [file(0, 4, torn), file(4, 6)], 'damaged', 4, 0],
    ['rot before the last file', [file(0, 4, rot), file(5, 6)], 'damaged', 4, 0],
    ['a gap before the last file', [file(0, 4), file(5, 6)], 'damaged', 4, 0],
    ['a gap up to the end', [file(0, 4), file(10, 6)], 'damaged', 4, 0],
    ['a blank file in the middle', [file(0, 4), file(4, 0, blank), file(5, 6)], 'damaged', 4, 0],
    ['two files with the same records', [file(0, 10), file(5, 5)], 'damaged', 10, 0],
    ['a start past the segment', [file(1, 9)], 'damaged', 0, 0],
  ])('decides the outcome for: %s', (_, files, outcome, heldRecords, droppedRecords) => {
    expect(decideSeal(files, seal, false)).toMatchObject({ outcome, heldRecords, droppedRecords });
  });

  test.each<[string, ScannedLogFile[], number[], number]>([
    // description, files, sizes of the retained files, removed files
    ['an overrun', [file(0, 4, blank), file(4, 7), file(11, 1)], [164, 246], 1],
    ['a short copy', [file(0, 4, blank), file(4, 1, torn)], [164, 41], 0],
    ['a full-length frame that looks torn', [file(0, 1, fullLength)], [48], 0],
    ['rot after the records', [file(0, 10, rot), file(10, 0)], [417, 0], 0],
    ['rot below the end', [file(0, 4, rot), file(5, 7)], [171, 287], 0],
  ])('fences %s, and retains every sealed record', (_, files, sizes, removed) => {
    expect(decideSeal(files, seal, false)).toMatchObject({
      fence: true,
      keep: sizes.map((sizeBytes, at) => ({ file: files[at], sizeBytes })),
      remove: files.slice(files.length - removed),
    });
  });

  test('fences a copy with a gap, but not one that starts at the wrong offset', () => {
    expect(decideSeal([file(0, 4), file(5, 5)], seal, false).fence).toBe(true);
    expect(decideSeal([file(1, 9)], seal, false).fence).toBe(false);
  });

  test.each<[string, ScannedLogFile[]]>([
    ['no longer has a log file', []],
    ['03.log does not start at the expected offset 2', [file(3, 7)]],
    ['out-of-sequence records from byte 41', [file(2, 8, { firstOutOfSequencePosition: 41 })]],
    ['undecodable records from byte 82', [file(2, 8, undecodable(2))]],
    ['02.log is corrupt (rot) at byte 164', [file(2, 4, rot)]],
    ['has 7 of 8 records: repair it', [file(2, 7)]],
    ['7 records in 328 bytes, but the seal has 8', [file(2, 7, { logicalBytes: 328 })]],
  ])('gives the reason "%s"', (reason, files) => {
    const later = { startOffset: 2n, endOffset: 10n, byteSize: 328n };
    expect(decideSeal(files, later, false).reason).toContain(reason);
  });

  test('discards corruption after the sealed records on request', () => {
    const decision = decideSeal([file(0, 10, rot)], seal, true);
    expect(decision).toMatchObject({ outcome: 'fenced', droppedRecords: 0, fence: true });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([410]);
  });

  test('changes nothing if the records do not match the sealed size', () => {
    for (const files of [[file(0, 12)], [file(0, 10)], [file(0, 10, rot)]]) {
      const decision = decideSeal(files, { ...seal, byteSize: 409n }, true);
      expect(decision).toMatchObject({ outcome: 'damaged', fence: false, remove: [] });
      expect(decision.reason).toContain('410 bytes');
      expect(decision.keep.every(({ file: kept, sizeBytes }) => kept.sizeBytes === sizeBytes)).toBe(
        true,
      );
    }
    const tooLarge = decideSeal([file(0, 9)], { ...seal, byteSize: 369n }, false);
    expect(tooLarge).toMatchObject({ outcome: 'damaged', fence: false });
  });

  test('does not truncate if the sealed size is larger than the sealed records', () => {
    const decision = decideSeal([file(0, 12)], { ...seal, byteSize: 411n }, false);
    expect(decision).toMatchObject({ outcome: 'damaged', fence: false, droppedRecords: 0 });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([12 * RECORD_BYTES]);
  });

  test('truncates out-of-sequence records only if they start at or after the sealed end', () => {
    const outcomeFrom = (record: number) =>
      decideSeal([file(0, 12, { firstOutOfSequencePosition: record * RECORD_BYTES })], seal, false)
        .outcome;
    expect([9, 10, 11].map(outcomeFrom)).toEqual(['damaged', 'trimmed', 'trimmed']);
  });

  test('a segment sealed at length 0 is settled at its start', () => {
    const empty = { startOffset: 10n, endOffset: 10n, byteSize: 0n };
    const decision = decideSeal([file(10, 2), file(12, 1)], empty, false);
    expect(decision).toMatchObject({ outcome: 'trimmed', heldRecords: 3, droppedRecords: 3 });
    expect(decision.keep.map(({ sizeBytes }) => sizeBytes)).toEqual([0]);
    expect(decision.remove.map(({ name }) => name)).toEqual(['00000000000000000012.log']);
    expect(decideSeal([file(10, 0, blank)], empty, false).outcome).toBe('fenced');
    expect(decideSeal([file(10, 0, rot)], empty, false).outcome).toBe('confirmed');
    expect(decideSeal([file(11, 0)], empty, false).outcome).toBe('damaged');
  });

  test('refuses an end before the start, and reports a copy without files as stale', () => {
    expect(decideSeal([file(0, 1)], { ...seal, startOffset: 11n }, false)).toMatchObject({
      outcome: 'refused',
      reason: 'the end offset 10 is below the start offset 11',
    });
    expect(decideSeal([], seal, false)).toMatchObject({ outcome: 'stale', fence: false });
  });
});
