/* How every format, and `compare`, names the state of a copy and counts its records. */
import {
  COPY_STATES,
  hasLogFile,
  shownState,
  type ShownState,
} from '../../policy/segment/assess/copy-state.js';
import type { CopyDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import { displayName } from '../../policy/segment/findings/finding.js';
import { COPY_FINDINGS } from '../../policy/segment/findings/kinds.js';
import type { State } from '../../report-viewer/data/diagnosis-model.js';

const ROT_AFTER_SEAL: State = {
  word: 'rot after seal',
  tone: 'work',
  meaning: 'The copy has every sealed record. Corrupt bytes follow them.',
};

export const TORN_TAIL: State = {
  word: 'torn tail',
  tone: 'good',
  meaning:
    'The last write is incomplete. In an active segment, this is normal after a crash, and the next start truncates it.',
};

/** A comparison with an uncertain or unknown seal is not stated as fact. */
function variantsOf(name: ShownState): { readonly certain: State; readonly doubted: State } {
  const finding = COPY_FINDINGS[name];
  const certain = { word: displayName(finding), tone: finding.tone, meaning: finding.meaning };
  if (!finding.dependsOnSeal) return { certain, doubted: certain };

  const meaning = 'The copy seems to have the wrong length, but the seal is uncertain or unknown.';
  return { certain, doubted: { ...certain, word: `possibly ${certain.word}`, meaning } };
}

const VARIANTS = Object.fromEntries(COPY_STATES.map((name) => [name, variantsOf(name)])) as Record<
  ShownState,
  ReturnType<typeof variantsOf>
>;

export const GOOD = VARIANTS.good.certain;
export const UNKNOWN = VARIANTS.unknown.certain;

/** Every state that `stateOfCopy` returns, most severe first. */
export const SHOWN_COPY_STATES: readonly State[] = [
  ...new Set(
    COPY_STATES.filter((name) => name !== 'good').flatMap((name) => Object.values(VARIANTS[name])),
  ),
  ROT_AFTER_SEAL,
  TORN_TAIL,
  GOOD,
];

/** @param isUncertain the segment has no metadata, or the Raft state does not prove it. */
export function stateOfCopy(copy: CopyDiagnosis, isUncertain: boolean): State {
  if (copy.keepsRot && copy.need === 'settle') return ROT_AFTER_SEAL;
  if (copy.state === 'good' && copy.status === 'torn') return TORN_TAIL;

  const { certain, doubted } = VARIANTS[shownState(copy)];
  return isUncertain ? doubted : certain;
}

/** The records that can be read from the start of a copy, including those of an overrun. */
export function readableRecords(copy: CopyDiagnosis): bigint | null {
  const { records, overrunRecords = 0n, state } = copy;
  if (records !== null) return records + overrunRecords;

  // A copy of an empty seal needs no file.
  return state === 'good' && !hasLogFile(copy) ? 0n : null;
}
