/* What the name of a directory says about it. Names are hints, which never overrule the data. */
import { namesakes } from './host-names.js';

/** Only words that always mean a backup. `new`, `restored` and `failed` can describe either volume. */
const BACKUP_WORD = /^(bak|bkp|backups?|copy|old|orig|prev|previous|saved?|~)$/i;
/** A suffix such as `.bak-dec30`, unless its label suggests that the backup is in use. */
const LABELLED_BACKUP = /^[-_.](bak|bkp|backup)[-_.](?!.*(new|restor|fail|live))/i;
/** With an optional time of day. */
const DATE = /(?<!\d)20\d\d[-_.]?[01]\d[-_.]?[0-3]\d(T[\d:-]+Z?)?/i;

/** What a name adds to another, if that can only mean a backup: `n3.bak2`, `old-n3` or `n3-20261230` beside `n3`. */
export function backupMark(name: string, base: string): 'word' | 'date' | null {
  const at = name.indexOf(base);
  if (at < 0) return null;
  const [before, after] = [name.slice(0, at), name.slice(at + base.length)];
  // n30.bak is no backup of n3.
  if (/\d$/.test(before) || /^\d/.test(after)) return null;
  if (before === '' && LABELLED_BACKUP.test(after)) return 'word';
  return markIn(`${before} ${after}`);
}

/** Whether a name means a backup and says nothing about a node, like `saved` or `log.old`. */
export function isPlainBackup(name: string): boolean {
  // old1 and old2 can be the volumes of two nodes.
  const rest = name.replace(/^((malachi_)?log|data)/i, '').replace(DATE, '');
  return markIn(rest) === 'word' && !/\d/.test(rest);
}

export function hasBackupWord(name: string): boolean {
  return name.split(/\P{L}+/u).some((word) => BACKUP_WORD.test(word));
}

function markIn(text: string): 'word' | 'date' | null {
  const words = text.replace(DATE, ' ').match(/\p{L}+|~/gu);
  if (words) return words.every((word) => BACKUP_WORD.test(word)) ? 'word' : null;
  return DATE.test(text) ? 'date' : null;
}

/** `n3.old` and `old-n3` extend `n3`, but `n30` does not. */
export function extendsName(name: string, base: string): boolean {
  const words = (text: string) => ` ${text.replace(/[^a-z\d]+/gi, ' ')} `;
  return name.length > base.length && words(name).includes(words(base));
}

/** Whether two names differ only in numbers. */
export function isSameSeries(a: string, b: string): boolean {
  return a.replace(/\d+/g, '0') === b.replace(/\d+/g, '0');
}

/** Whether a directory has the host name of one of these nodes. */
export function isNamedAfter(name: string, nodes: readonly string[]): boolean {
  const [, byHost] = namesakes(name, nodes);
  return byHost?.length === 1;
}
