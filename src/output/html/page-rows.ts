import { basename } from 'node:path';
import { parseSegmentName, fileStem } from '../../format/layout/names.js';
import type {
  CopyDetails,
  DamageDetails,
  FileDetails,
  SegmentDetails,
  SegmentRow,
} from '../../report-viewer/data/model.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import type { ReportedCopy, ReportedSegment } from '../../operations/report/reported-segment.js';
import { NEEDS } from '../../policy/model/need.js';
import { describeConflict } from '../../policy/findings/segments/conflict.js';
import { writtenTimes } from '../../policy/findings/segments/lost.js';
import { suspectSentence } from '../../policy/findings/segments/reused-name.js';
import { possibleLossSentence } from '../../policy/findings/segments/unsure.js';
import { readableRangesOf } from '../../policy/model/copy-holding.js';
import { NEED_TEXT } from '../diagnosis/needs.js';
import { count, sentenceList } from '../words.js';
import { findExplanation } from '../explanations/index.js';
import { copyStateIndex } from './states.js';

/** @param nodes node names in column order. */
export function rowOf(
  { segment, control, need, copies }: ReportedSegment,
  nodes: readonly string[],
  isUncertain: boolean,
): Omit<SegmentRow, 'details'> {
  return {
    name: segment,
    topic: parseSegmentName(segment)?.topic ?? segment,
    state: NEEDS.indexOf(need),
    control: control?.state ?? null,
    start: control?.startOffset ?? null,
    length: control?.length ?? null,
    bytes: control?.byteSize ?? null,
    copies: copies.map(({ node, state, records, bytes }) => {
      return {
        node: nodes.indexOf(node),
        state: copyStateIndex(state, isUncertain),
        records,
        bytes,
      };
    }),
  };
}

/**
 * Builds the contents of a segment's details panel. Returns `null` for a healthy segment.
 *
 * @param steps numbers of the recovery steps that affect the segment.
 * @param suspects the sources of the conflicting records, if each record has only one version.
 */
export function detailsOf(
  { segment, copies, lost, unsure = [], conflictRecords = 0n, differs = [] }: ReportedSegment,
  steps: readonly number[],
  suspects?: readonly string[],
): SegmentDetails | null {
  if (lost === undefined) return null;
  const sentences = unsure.map((run) => possibleLossSentence(segment, run));
  if (suspects) sentences.push(suspectSentence(count(conflictRecords, 'record'), suspects));
  else sentences.push(...describeConflict(conflictRecords));
  return {
    name: segment,
    sentences,
    steps,
    differs,
    lost: lost.map((run) => {
      const times = writtenTimes(run);
      return {
        first: run.first,
        last: run.last,
        written: times.length > 0 ? sentenceList(times) : null,
      };
    }),
    copies: copies.flatMap((copy) => copyDetails(copy)),
  };
}

function copyDetails({ node, details }: ReportedCopy): CopyDetails[] {
  if (!details) return [];
  const { need, from, directory, fenced, behindDamage, digest } = details;
  const files = details.files.map(({ baseOffset, size, records, valid }): FileDetails => {
    const damagedFile = details.damaged.find((file) => file.baseOffset === baseOffset);
    const isKnown = details.mapped || valid === size;
    const tail = isKnown ? 'blank tail' : 'trailing bytes (not analyzed)';
    return {
      name: damagedFile ? basename(damagedFile.path) : `${fileStem(baseOffset)}.log`,
      bytes: size,
      records,
      state: damagedFile?.classification ?? (valid < size ? tail : 'clean'),
      tone: damagedFile ? 'bad' : isKnown ? 'good' : 'unknown',
      damage: damagedFile ? damageOf(damagedFile) : null,
    };
  });
  return [
    {
      node,
      path: directory,
      fenced,
      readable: readableRangesOf(details),
      behindDamage,
      need: NEED_TEXT[need].advice(from),
      digest,
      files,
    },
  ];
}

function damageOf({ integrity, map, hex }: DamagedFile): DamageDetails | null {
  if (!integrity || !map) return null;
  const { reason, position } = integrity;
  const { goodBytes, damagedBytes, recoverableBytes, blankBytes, picture } = map;
  const bytes = { goodBytes, damagedBytes, recoverableBytes, blankBytes };
  return {
    position,
    reason: findExplanation(reason)?.summary ?? reason,
    ...bytes,
    picture,
    hex: hex ?? null,
  };
}
