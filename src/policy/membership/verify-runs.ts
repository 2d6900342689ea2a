/*
 * Decides which intact frames are records of the segment.
 *
 * A valid checksum shows only that a frame is intact. The frame may come from a misdirected write,
 * or be part of a corrupt record's value. Frames in a file's valid prefix are records. Any other
 * run of frames needs one kind of evidence:
 *
 * 1. Its position and offsets fit the records around it (placement.ts).
 * 2. A verified run contains the same record (witnesses.ts).
 * 3. It completes a sealed segment to exactly the sealed size, without placeholders.
 *
 * A run without evidence is unverified. It is reported, but it never extends a segment, proves a
 * loss or causes a conflict. histories.ts then chooses between sources whose records differ.
 */
import { groupBy, itemAt } from '../../basics/lists.js';
import { sweepRuns } from '../model/choice.js';
import { endOf } from '../model/outline.js';
import type { SegmentTarget } from '../model/assessment-request.js';
import type { Seal } from '../seal/seal-decision.js';
import type { Catalogue, Run } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import { placeRuns } from './placement.js';
import { unrelatedSources } from './unrelated-sources.js';
import { Witnesses } from './witnesses.js';

export interface VerifiedRuns {
  /** Records of the segment, in the order of the input. */
  readonly runs: readonly Run[];
  readonly unverified: readonly Run[];
}

/** Splits runs by their evidence. Runs proven to be part of a record's value are dropped. */
export function verifyRuns(
  { files, runs }: Pick<Catalogue, 'files' | 'runs'>,
  bytesOf: FileBytes,
  { seal, activeFrom, openedAt = null }: Pick<SegmentTarget, 'seal' | 'activeFrom' | 'openedAt'>,
): VerifiedRuns {
  const verified = new Set(runs.filter(({ chain }) => chain));
  if (verified.size === runs.length) return { runs, unverified: [] };
  const candidates = new Witnesses(runs, bytesOf).dropEmbedded(runs, files);
  const byFile = groupBy(candidates, ({ file }) => file);
  const isUnrelated = unrelatedSources({ files, runs }, bytesOf, openedAt);
  // Runs with strong evidence go first in every file, so that they can disprove weak ones.
  for (const acceptsIslands of [false, true]) {
    const witnessRuns = [...verified];
    const bySource = new Map<number, Witnesses>();
    const sourceEnds = new Map<number, bigint>();
    for (const [number, fileRuns] of byFile) {
      const file = itemAt(files, number);
      const next = files[number + 1];
      const isWitness = (run: Run): boolean =>
        !isUnrelated(file.source, itemAt(files, run.file).source);
      const witnesses =
        bySource.get(file.source) ?? new Witnesses(witnessRuns.filter(isWitness), bytesOf);
      bySource.set(file.source, witnesses);
      const placedRuns = placeRuns(fileRuns, {
        file,
        bytes: () => bytesOf(number),
        expectedStart: sourceEnds.get(file.source) ?? seal?.startOffset ?? activeFrom,
        expectedEnd: next?.source === file.source ? next.baseOffset : seal && seal.endOffset,
        nextFileStart: next?.source === file.source && next.records > 0 ? next.baseOffset : null,
        verified,
        witnesses,
        acceptsIslands,
      });
      for (const run of placedRuns) {
        verified.add(run);
        sourceEnds.set(file.source, endOf(run));
      }
    }
  }
  const witnesses = new Witnesses([...verified], bytesOf);
  const uncontested: Run[] = [];
  for (const run of candidates.filter((one) => !verified.has(one))) {
    const comparison = witnesses.compare(run);
    if (comparison === 'same') verified.add(run);
    if (comparison === 'unknown') uncontested.push(run);
  }
  if (seal && uncontested.length > 0 && files.every(({ filled }) => filled.length === 0))
    for (const run of completingRuns(verified, uncontested, seal, witnesses)) verified.add(run);
  return {
    runs: candidates.filter((run) => verified.has(run)),
    unverified: candidates.filter((run) => !verified.has(run)),
  };
}

/** Returns the candidates that bring the segment to exactly its sealed size, or none. */
function completingRuns(
  verified: ReadonlySet<Run>,
  candidates: readonly Run[],
  { startOffset, endOffset, byteSize }: Seal,
  witnesses: Witnesses,
): Run[] {
  const spans = [...sweepRuns([...verified, ...candidates], startOffset, endOffset, [])];
  const gaps = spans.filter(({ runs }) => !runs.some((run) => verified.has(run)));
  if (gaps.length === 0 || gaps.some(({ runs }) => runs.length === 0)) return [];
  const completion: Run[] = [];
  let bytes = 0;
  for (const { first, end, runs } of spans) {
    const run =
      runs.find((one) => verified.has(one)) ??
      runs.reduce((longest, one) => (one.records > longest.records ? one : longest));
    bytes += witnesses.sizeOf(run, first, end);
    completion.push(run);
  }
  return BigInt(bytes) === byteSize ? completion : [];
}
