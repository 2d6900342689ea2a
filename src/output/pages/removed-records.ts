/* What an undo says about the records that it removes. `restore` uses this for entries and for plans. */
import { count, number } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';

export interface CopyRemoval {
  readonly records: number;
  readonly kept: boolean;
  /** Only the undo of a plan reads the sources. */
  readonly hasSource?: boolean;
}

function countRemoved(removals: readonly CopyRemoval[]): number {
  return sumOf(removals, ({ records }) => records);
}

function isLost({ records, kept, hasSource }: CopyRemoval): boolean {
  return records > 0 && !kept && !hasSource;
}

/** Each copy counts its own records, so a record on three replicas counts three times. */
function recordsText(removals: readonly CopyRemoval[]): string {
  const copies = removals.filter(({ records }) => records > 0).length;
  return `${count(countRemoved(removals), 'record')} from ${count(copies, 'copy', 'copies')}`;
}

export function removalSentences(removals: readonly CopyRemoval[], applied: boolean): string[] {
  const verb = applied ? 'removed' : 'removes';
  const sentences: string[] = [];

  const withSource = removals.filter(({ hasSource }) => hasSource);
  if (countRemoved(withSource) > 0) {
    sentences.push(
      `The undo ${verb} ${recordsText(withSource)}. The replicas that supplied them were read, and are unchanged.`,
    );
  }

  const kept = removals.filter(({ kept }) => kept);
  if (countRemoved(kept) > 0) {
    const finding =
      sentences.length > 0
        ? `It also ${verb} ${recordsText(kept)}, whose source was a donor or has changed.`
        : `The undo ${verb} ${recordsText(kept)}.`;
    const backup = applied ? 'They are backed up' : 'It first backs them up';
    sentences.push(`${finding} ${backup} in the quarantine, until you prune it.`);
  }

  const loss = lossText(removals, applied);
  return loss ? [...sentences, `${loss}.`] : sentences;
}

/** The warning about the records that `--discard-recoverable` removes without a backup, without its final period; `null` if there are none. */
function lossText(removals: readonly CopyRemoval[], applied: boolean): string | null {
  const lost = removals.filter(isLost);
  if (lost.length === 0) return null;

  const finding = `the undo ${applied ? 'removed' : 'removes'} ${recordsText(lost)} without a backup, because the quarantine is too full or not writable`;
  const advice = applied
    ? 'Keep the replica or donor that supplied the repair, which may be their last source'
    : 'Correct that first, unless the replica or donor that supplied the repair still has them';
  return `${DATA_LOSS}${finding}. ${advice}`;
}

/** For `--json` and the library, whose results no person may read. */
export function warnOfUnkeptRecords(
  warn: (text: string) => void,
  removals: readonly CopyRemoval[],
  applied: boolean,
): void {
  const loss = lossText(removals, applied);
  if (loss) warn(loss);
}

/** The sentences that precede the question of a prompt. Empty if no record is removed. */
export function removalPrompt(removals: readonly CopyRemoval[]): string {
  const total = countRemoved(removals);
  if (total === 0) return '';

  const records = count(total, 'record');
  const lost = countRemoved(removals.filter(isLost));
  if (lost === total) return `${DATA_LOSS}this removes ${records} without a backup. `;
  if (lost > 0) return `${DATA_LOSS}this removes ${records}, ${number(lost)} without a backup. `;

  const kept = countRemoved(removals.filter(({ kept }) => kept));
  if (kept === total) return `This backs up and removes ${records}. `;
  if (kept === 0) return `This removes ${records} that the replicas can supply again. `;
  return `This removes ${records}, and backs up the ${number(kept)} without another source. `;
}
