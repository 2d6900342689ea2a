import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../../src/basics/lists.js';
import { runToEnd } from '../../../../src/format/scan/walk.js';
import type { TailComparison } from '../../../../src/policy/segment/model/evidence.js';
import { tailComparisons } from '../../../../src/policy/segment/repair/compare-tails.js';
import {
  readPatterns,
  withReconstructed,
  type Segment,
} from '../../../helpers/clusters/tail-logs.js';

/** The last copy has the tail. */
function compare({ evidence: { outline, bytesOf }, spans }: Segment): TailComparison | undefined {
  return tailComparisons(outline, bytesOf).compareTail?.(outline.sources.length - 1, spans);
}

function isAccountedFor({ evidence, spans }: Segment): boolean {
  const { outline, bytesOf } = evidence;
  const frames = evidence.corruptTail(outline.files.length - 1)?.frames;
  if (!frames?.unidentifiedBytes) throw new RangeError('the last copy has no unidentified bytes');
  return tailComparisons(outline, bytesOf).accountsFor(outline.sources.length - 1, frames, spans);
}

/** Replaces the missing records with placeholders. */
function withPlaceholders({ evidence, spans }: Segment): Segment {
  const methods = { healBits: false, splice: false, fillLost: true };
  const steps = evidence.reconstruct?.(spans, methods, null, evidence.outline.sources);
  if (!steps) throw new RangeError('the evidence cannot insert placeholders');
  return { evidence, spans: runToEnd(steps) };
}

describe('the frame in the place of the last chosen record', () => {
  test.each<[string, string, TailComparison]>([
    ['has the same checksum', '... ..gf', 'agrees'],
    ['has the same payload', '... ..cf', 'agrees'],
    ['is the last of its file', '... ..g', 'agrees'],
    ['follows destroyed records', '.... .??gf', 'agrees'],
    ['follows an intact record after corruption', '.... .?.gf', 'agrees'],
    ['is the first of its file', '. gf', 'agrees'],
    ['is in a later file', '.... ..|ggf', 'agrees'],
    ['is chosen from a batch file', 'compressed:... ..gf', 'agrees'],
    ['can be reconstructed as another record', '... ../ff', 'differs'],
    ['has neither the checksum nor the payload', '... ..xf', 'unknown'],
    ['is garbled, and has another checksum', '... ../gf', 'differs'],
    ['is destroyed, after a frame with another checksum', '.... ../g?f', 'differs'],
    ['is destroyed, after a frame with the same checksum', '.... ..g?f', 'unknown'],
    ['has another checksum, after a frame with the same', '.... ..g/gf', 'differs'],
    ['has the same checksum, after a frame with another', '.... ../g/gf', 'agrees'],
    ['is beyond the end of the file, after a frame with another checksum', '.... ../g', 'differs'],
    ['is a torn write of another history', '... ../t_', 'unknown'],
    ['has a destroyed header, and another payload', '... ../hf', 'unknown'],
    ['has a garbled checksum, and the same payload', '... ..sf', 'agrees'],
    ['has a zeroed checksum, and a corrupt payload', '... ..zf', 'unknown'],
    ['is destroyed', '... ..?f', 'unknown'],
    ['would be beyond the end of the file', '.... ..f', 'unknown'],
    ['has the same checksum, but is torn', '... ..t', 'unknown'],
    ['is intact, and so not in the tail', '... ...f', 'unknown'],
    ['is in an earlier file', '... ..f|f', 'unknown'],
    ['follows a record of unknown size', '.?. .fff', 'unknown'],
    ['is in a copy without a file', '... -', 'unknown'],
    ['does not exist, because no record is intact', '?? ff', 'unknown'],
    ['is a batch that can be reconstructed', '... batches:..ff', 'agrees'],
    ['is the second of such batches', '.... batches:..fff', 'agrees'],
    ['is a batch after a garbled one', '.... batches:..gff', 'agrees'],
    ['is the end of a batch', '.... pairs:.ff', 'agrees'],
    ['is the start of a batch', '... pairs:.ff', 'agrees'],
    ['is a batch of another history', '... batches:../ff', 'differs'],
    ['is a garbled batch with the same checksum', '... batches:..gf', 'agrees'],
    ['is such a batch, packed differently', '.... pairs:.gf', 'agrees'],
    ['is such a batch, chosen from a compressed one', 'compressed:... batches:..gf', 'agrees'],
    ['is a garbled batch with another checksum', '... batches:../gf', 'differs'],
    ['is a destroyed batch after such a batch', '.... batches:../g?f', 'differs'],
    ['is a batch in which only that checksum is garbled', '... batches:..Sf', 'agrees'],
    ['is a garbled batch with a flipped bit in that checksum', '... batches:..Xf', 'unknown'],
    ['is a torn batch of another history', '... batches:../t_', 'unknown'],
    ['is the start of a garbled batch with the same timestamp', '... pairs:./gf', 'unknown'],
    ['is in a batch of another history, after a missing record', '..?. pairs:./ff', 'differs'],
    ['is a destroyed batch', '... batches:..?f', 'unknown'],
    ['is an intact batch', '... batches:...f', 'unknown'],
  ])('%s: %s', (_, copies, expected) => {
    expect(compare(readPatterns(copies))).toBe(expected);
  });

  test('is compared after a reconstructed record', () => {
    const { evidence, spans } = withReconstructed(readPatterns('.f. .ggg'));
    expect(compare({ evidence, spans })).toBe('agrees');
  });

  test('is not compared with a reconstructed record', () => {
    expect(compare(withReconstructed(readPatterns('..f .ff')))).toBe('unknown');
  });

  test('is not compared with a placeholder', () => {
    const { evidence, spans } = readPatterns('... ../ff');
    const last = itemAt(spans, spans.length - 1);
    if (last.kind !== 'known') throw new RangeError('the last record is not known');
    const filled = spans.with(-1, { ...last, version: { ...last.version, isFilled: true } });
    expect(compare({ evidence, spans: filled })).toBe('unknown');
  });
});

describe('the chosen records', () => {
  test.each([
    ['are as large as the destroyed ones', '.... ..??', true],
    ['are one byte smaller', '.... ..?!', false],
    ['are one record fewer', '... ..??', false],
    ['end where the destroyed ones begin', '.. ..?', false],
    ['cover the bytes after a recognized frame', '.... ..f?', true],
    ['cover only the recognized frame', '... ..f?', false],
    ['come from several copies', '...?. ..?.. ..???', true],
    ['come from a compressed copy', 'compressed:.... ..??', true],
    ['come from a compressed copy, and are fewer', 'compressed:... ..??', false],
    ['include a missing one, whose size is unknown', '..?. ..?????', true],
    ['include a missing one before the tail', '.?.. .?.??', false],
    ['include a missing one among the recognized frames', '.?. .f??', false],
    ['are batches of the same size', 'batches:.... batches:..??', true],
    ['are batches, and one byte smaller', 'batches:.... batches:..?!', false],
    ['are compressed batches of the same size', 'compressed:.... compressed:..??', true],
    ['are fewer compressed batches', 'compressed:... compressed:..??', false],
    // These three are an accepted limit: the fourth record is hidden.
    ['are records, whose size in batches is unknown', '... batches:..??', true],
    ['are compressed, unlike the tail', 'compressed:... batches:..??', true],
    ['are not compressed, unlike the tail', 'batches:... compressed:..??', true],
    ['fit a wholly destroyed file as batches', 'batches:.. batches:??', true],
    ['fit a wholly destroyed file in no encoding', 'batches:.. batches:???', false],
  ])('%s: %s', (_, copies, expected) => {
    expect(isAccountedFor(readPatterns(copies))).toBe(expected);
  });

  test.each([
    ['..f ..?', true],
    ['..f ..!', false],
    ['batches:..f batches:..?', true],
    ['batches:..f batches:..!', false],
    ['batches:..f ..?', true],
    ['batches:..f ..!', false],
  ])('count with their size if they are reconstructed: %s', (copies, expected) => {
    expect(isAccountedFor(withReconstructed(readPatterns(copies)))).toBe(expected);
  });

  test('include a placeholder, whose original size is unknown', () => {
    expect(isAccountedFor(withPlaceholders(readPatterns('..?. ..?????')))).toBe(true);
  });
});
