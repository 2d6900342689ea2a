/* The contents of the details panel of the HTML report. */
import { addTo } from '../../basics/lists.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { readableOffsetsOf } from '../../operations/report/file-faults.js';
import type { ReportedCopy, ReportedSegment } from '../../operations/report/reported-segment.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import type { LostRecords } from '../../policy/segment/findings/segment-facts.js';
import { BY_RANGES, writtenTimes } from '../../policy/segment/findings/segments.js';
import { does, type Step } from '../../policy/advice/steps/step.js';
import type { CopyDetails, LostRun, SegmentDetails } from '../../report-viewer/data/model.js';
import { ACTIONS } from '../diagnosis/actions.js';
import { actionWithSources, type SegmentCopy } from '../diagnosis/copy-rows.js';
import { segmentSentences } from '../diagnosis/losses.js';
import { sentenceList } from '../words.js';
import { fileDetails } from './file-details.js';
import { MAX_DETAILS } from './overview.js';

export class PanelDetails {
  readonly #segments: ReadonlyMap<string, SegmentDiagnosis>;
  /** By segment, the numbers of the steps that affect it. */
  readonly #steps = new Map<string, number[]>();
  /** By segment, the sources of the conflicting records, if each record has only one version. */
  readonly #suspects = new Map<string, readonly string[]>();
  readonly #usesInventories: boolean;

  constructor({ segments, takenAt }: Diagnosis, steps: readonly Step[]) {
    this.#segments = new Map(segments.slice(0, MAX_DETAILS).map((one) => [one.segment, one]));
    this.#usesInventories = takenAt !== null;
    for (const step of steps) {
      for (const name of step.segments) addTo(this.#steps, name, step.number);
      if (does('decide', 'plan_prefer')(step) && step.suspects)
        this.#suspects.set(step.segments.join(), step.suspects);
    }
  }

  /** @param shown the view of the segment's copies. */
  of(reported: ReportedSegment, shown: readonly SegmentCopy[]): SegmentDetails | null {
    const { segment: name, need, copies, differs = [] } = reported;
    const segment = this.#segments.get(name);
    // A healthy segment has details only for a harmless tail.
    const hasTail = need === 'nothing' && copies.some(({ details }) => details);
    if (!segment && !hasTail) return null;

    const sentences = segment ? segmentSentences(segment, this.#suspects.get(name)) : [];
    if (this.#usesInventories && differs.length > 0) sentences.push(BY_RANGES);
    return {
      name,
      sentences,
      steps: this.#steps.get(name) ?? [],
      differs,
      lost: segment?.lost.map(lostRun) ?? [],
      copies: shown.flatMap((copy) => copyDetails(copy, copies)),
    };
  }
}

function lostRun(run: LostRecords): LostRun {
  const times = writtenTimes(run);
  const written = times.length > 0 ? sentenceList(times) : null;
  return { first: run.first, last: run.last, written };
}

function copyDetails(shown: SegmentCopy, copies: readonly ReportedCopy[]): CopyDetails[] {
  const { node } = shown;
  const details = copies.find((copy) => copy.node === node)?.details;
  if (!details) return [];
  const { directory, fenced, behindDamage, digest } = details;
  return [
    {
      node,
      path: directory,
      fenced,
      readable: readableOffsetsOf(details),
      behindDamage,
      need: shown.action === ACTIONS.nothing ? null : `To do: ${actionWithSources(shown)}.`,
      digest,
      files: fileDetails(details),
    },
  ];
}
