/* What an undo says about the records that it removes. `restore` uses this for entries and for plans. */
import { count, number } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import type { RunView } from '../page.js';
import { suggestCommands } from '../prose.js';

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

export function removalSentences(removals: readonly CopyRemoval[], applied: boolean): string[] {
  const verb = applied ? 'removed' : 'removes';
  const sentences: string[] = [];

  const withSource = countRemoved(removals.filter(({ hasSource }) => hasSource));
  if (withSource > 0) {
    sentences.push(
      `The undo ${verb} ${count(withSource, 'record')} that the plan copied or reconstructed. Their sources on the replicas were read, and are unchanged.`,
    );
  }

  const kept = countRemoved(removals.filter(({ kept }) => kept));
  if (kept > 0) {
    const finding =
      withSource > 0
        ? `It also ${verb} ${count(kept, 'record')} that no replica is known to have.`
        : `The undo ${verb} ${count(kept, 'record')} that a repair wrote.`;
    const backup = applied
      ? 'A backup is in the quarantine'
      : 'A backup goes to the quarantine first';
    sentences.push(`${finding} ${backup}, and stays until you prune it.`);
  }

  const loss = lossText(removals, applied);
  return loss ? [...sentences, `${loss}.`] : sentences;
}

/** The warning about records without a backup, without its final period; `null` if there are none. */
function lossText(removals: readonly CopyRemoval[], applied: boolean): string | null {
  const records = countRemoved(removals.filter(isLost));
  if (records === 0) return null;

  const [verb, outcome] = applied
    ? ['removed', 'Keep the replica or donor that supplied the repair: it may have the last copy']
    : [
        'removes',
        'First free space there or make it writable, unless you have checked the source of the repair',
      ];
  return `${DATA_LOSS}the undo ${verb} ${count(records, 'record')} without a backup, because the quarantine is too full or not writable. ${outcome}`;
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

  const lost = countRemoved(removals.filter(isLost));
  if (lost > 0) {
    return `${DATA_LOSS}this removes ${count(total, 'record')}, ${number(lost)} without a backup. `;
  }

  const places = [];
  if (removals.some(({ kept }) => kept)) places.push('in the quarantine');
  if (removals.some(({ hasSource }) => hasSource)) places.push('in their sources');
  return `This removes ${count(total, 'record')}, kept ${places.join(' or ')}. `;
}

export function putBackText(commands: readonly string[], { style }: RunView): string {
  const usesPlan = commands.some((line) => line.startsWith('malachi apply '));
  const purpose = usesPlan
    ? 'To put the removed records back, make a new plan before you start a stopped node. It has every other repair that the cluster needs too, so review it before you apply it'
    : 'To put the removed records back, before you start a stopped node';
  return suggestCommands(purpose, commands, style);
}
