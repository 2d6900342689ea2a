/* The errors for a backup whose volume is missing, was not given, or is not the one at its path. */
import { sentenceList } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import { shellWord } from '../../basics/safe-text.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import {
  namesOfBackup,
  namesOfVolume,
  recordedNames,
  type BackupSource,
  type PresentVolume,
} from '../../policy/undo/backup-owner.js';
import type { NodeRoot } from '../cluster/nodes.js';

export type Action = 'restore' | 'prune';

interface RefusedBackup {
  readonly entry: string;
  readonly node: string | null;
  readonly logRoot: string;
}

function refusal(action: Action, { entry }: RefusedBackup, reason: string): RefusedError {
  const code = action === 'restore' ? 'ENOCOPY' : 'ENEEDED';
  return new RefusedError(code, `${entry}: refused, ${reason}`);
}

function locationAdvice({ node }: Pick<RefusedBackup, 'node'>): string {
  const option = node === null ? 'a single --node NAME' : `--node ${node}`;
  return `give its current location with ${option}=DIR, or as a target or with --cluster FILE for another host`;
}

export function missingVolume(backup: RefusedBackup): RefusedError {
  return new RefusedError(
    'EOUTDATED',
    `${backup.logRoot}: refused, the log directory does not exist: ${locationAdvice(backup)}`,
  );
}

export function missingGivenVolume({ node, root }: NodeRoot): InvalidInputError {
  return new InvalidInputError(
    `${root}: expected the log directory of ${node}, found no directory. If it has moved, ${locationAdvice({ node })}`,
    'ENOENT',
  );
}

export function volumeNotGiven(action: Action, backup: RefusedBackup): RefusedError {
  const advice =
    action === 'restore'
      ? `To restore that volume too, add it to the command. If it has moved, ${locationAdvice(backup)}`
      : 'To delete the backups of that volume too, add it to the command';
  return refusal(
    action,
    backup,
    `the backup is from ${backup.logRoot}, which is not among the given volumes. ${advice}`,
  );
}

export function ambiguousVolume(backup: RefusedBackup, roots: readonly string[]): RefusedError {
  return refusal(
    'restore',
    backup,
    `the backup is from ${backup.logRoot}, and matches ${sentenceList(roots)}: give only one of these volumes`,
  );
}

export function otherVolume(
  action: Action,
  backup: RefusedBackup,
  source: BackupSource,
  present: PresentVolume,
): RefusedError {
  const names = recordedNames(source);
  const laterNames = namesOfBackup(source).slice(names.length);
  const owner =
    sentenceList(names) +
    (laterNames.length > 0 ? ` (renamed to ${sentenceList(laterNames)})` : '');
  const presentOwner = sentenceList(namesOfVolume(present)) || 'another node';

  const option = `--node ${shellWord(itemAt(names, 0))}=LOG_DIR`;
  const alternatives =
    action === 'restore'
      ? `If it has another path or name now, restore the entry on its host with ${option}`
      : `If it has another name now, prune on its host with ${option}. If it is permanently gone, delete the entry with rm -r`;

  return refusal(
    action,
    backup,
    `the backup is from the volume of ${owner}, but ${backup.logRoot} belongs to ` +
      `${presentOwner}: attach the backup's volume there, or include its host. ${alternatives}`,
  );
}

/** The advice is for one entry. Given the whole run, one host would take the entries of the others too. */
export function contestedBackup(action: Action, backup: RefusedBackup): RefusedError {
  const { entry, node, logRoot } = backup;
  const source =
    node === null
      ? 'the backup is from an unnamed volume'
      : `the backup is from the volume of ${node}`;
  const advice =
    action === 'restore'
      ? `log in to the host of that volume, and run malachi restore ${shellWord(entry)}`
      : 'check that the volume has no interrupted change, then delete the entry with rm -r';
  return refusal(
    action,
    backup,
    `${source}, and several hosts may have that volume at ${logRoot}: ${advice}`,
  );
}
