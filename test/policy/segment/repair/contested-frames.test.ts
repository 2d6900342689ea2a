import { describe, expect, test } from 'vitest';
import { runToEnd } from '../../../../src/format/scan/walk.js';
import { chosenFrames } from '../../../../src/policy/segment/frame-runs/span-records.js';
import { readPatterns } from '../../../helpers/clusters/tail-logs.js';

/** One letter for the history of each record, up to the first that stays missing. */
function historyAfterRepair(copies: string, prefer: string | null = null): string {
  const { evidence, spans } = readPatterns(copies, prefer);
  const methods = { healBits: true, splice: true };
  const end = spans.at(-1)?.end ?? 0n;
  const steps = evidence.reconstruct?.(spans, methods, end, evidence.outline.sources);
  if (!steps) throw new RangeError('the evidence cannot reconstruct records');
  return chosenFrames(
    runToEnd(steps),
    evidence.bytesOf,
  )(0n)
    .map((frame) => (Buffer.from(frame).includes('bbbb') ? 'b' : 'a'))
    .toArray()
    .join('');
}

describe.each(['records', 'batches'])('among corrupt %s', (encoding) => {
  const encoded = (copies: string) => copies.replaceAll(/\S+/g, `${encoding}:$&`);

  test.each([
    ['a majority has the same checksum', '..g ..g ..f', 'aaa'],
    ['a majority has another checksum', '..g ..g ../f', 'aa'],
    ['a majority has another checksum, and the record before is destroyed', '..g ..g ./?f', 'aa'],
    ['a majority has another checksum for the second record', '..gg ..gg ..f/f', 'aaa'],
    ['a majority has another checksum before an intact record', '.g. .g. ./f', 'a'],
    ['a majority can be spliced into another record', '..g ..e ../f', 'aaa'],
    ['a minority has another checksum', '..f ..g ../g', 'aaa'],
    ['that minority also has the next record', '..f ..g ../gf', 'aaa'],
    ['one replica has each checksum', '..f ../g ..', 'aa'],
    ['one replica has each checksum, and both can be corrected', '..f ../f ..', 'aa'],
    ['the other headers are destroyed', '..? ..? ../f', 'aab'],
    ['the other checksum is that of a torn write', '..f ../t_ ../t_', 'aaa'],
    ['only a donor has another checksum', '..f donor:../g donor:../g', 'aaa'],
    ['the only replica contradicts two donors', '..g donor:../f donor:../f', 'aa'],
    ['a donor has the checksum of the replica', '..g donor:..f', 'aaa'],
    ['it follows a garbled record with the chosen checksum', '..?. .gf', 'aaaa'],
    ['it follows a garbled record with another checksum', '..?. ./gf', 'aa'],
    ['it follows another record that can be corrected', '..?. ./ff', 'aa'],
    ['its copy has since agreed with the chosen records', '...?. ./g/gf', 'aaaaa'],
    ['it follows another record in the preceding file', '.. ./g|f', 'aa'],
    ['it follows the chosen record in the preceding file', '.. .g|f', 'aaa'],
    ['only a copy that has diverged earlier contradicts it', '..f. ./gg', 'aaaa'],
    ['a copy that has diverged earlier also has a flipped one', '..f. ./gf', 'aaaa'],
    ['two donors contradict each other', '.. donor:..g donor:../f', 'aa'],
  ])('decides on a flipped record if %s: %s', (_, copies, expected) => {
    expect(historyAfterRepair(encoded(copies))).toBe(expected);
  });

  test.each([
    ['..g ..g ../f', 'aab'],
    ['..f ..f ../g', 'aa'],
  ])('the preferred replica outvotes its peers: %s', (copies, expected) => {
    expect(historyAfterRepair(encoded(copies), 'n2')).toBe(expected);
  });
});

test.each([
  ['a checksum that is garbled on one replica', '..s ..g', 'aaa'],
  ['a flipped bit in both the checksum and the payload', '..x ..f', 'aaa'],
  ['a garbled checksum of the entries', 'batches:..S batches:..f', 'aaa'],
  ['another codec', 'batches:..g batches:..g compressed:..f', 'aaa'],
  ['smaller batches', 'batches:..g batches:..g pairs:.f', 'aaaa'],
  ['larger batches', 'pairs:.g pairs:.g batches:..f', 'aaa'],
])('does not take %s for another history: %s', (_, copies, expected) => {
  expect(historyAfterRepair(copies)).toBe(expected);
});
