import { sumOf } from '../../basics/lists.js';
import type { RestoreAnswer } from '../../operations/restore/restore-entries.js';
import type { Restoration } from '../../operations/restore/restore.js';
import type { RunView, ChangeView } from '../page.js';
import { safeText } from '../safe-text.js';
import type { Style } from '../style.js';
import { renderTable, type Column } from '../table.js';
import { count, numberOr } from '../words.js';
import { applyText, dryRunHead } from './change-lines.js';

const COLUMNS: readonly Column[] = [
  { head: 'FILE' },
  { head: 'CHANGE' },
  { head: 'BYTES THEN', align: 'right' },
];

/** The answer for a person: for each entry which files change, and what they then have. */
export function renderRestoration(answer: RestoreAnswer, view: RunView): string {
  const sections = answer.results.map((copy) => renderCopy(copy, view.style));
  return [...sections, closing(answer, { ...view, applied: answer.applied })].join('\n');
}

function renderCopy({ entry, directory, files }: Restoration, style: Style): string {
  const title = `${style.chalk.bold(safeText(entry))}\nof ${safeText(directory)}\n`;
  if (files.length === 0) return `${title}nothing to put back: as it was already\n`;
  const rows = files.map(({ name, change, bytes }) => [name, change, numberOr('', bytes)]);
  const warnings = files.flatMap(({ name, unreadableBytes }) =>
    unreadableBytes === undefined
      ? []
      : `${name}: ${count(unreadableBytes, 'byte')} in bad sectors were not backed up.\n` +
        'The restored file is corrupt there. Repair the copy before starting the node.\n',
  );
  return title + renderTable(COLUMNS, rows, style) + warnings.join('');
}

function closing({ applied, results, errors }: RestoreAnswer, view: ChangeView): string {
  const changes = results.filter(({ files }) => files.length > 0);
  const bytes = sumOf(changes, ({ restoredBytes }) => restoredBytes);
  const directories = new Set(changes.map(({ directory }) => directory));
  const copies = `${count(directories.size, 'copy', 'copies')}, ${count(bytes, 'byte')} of log`;
  const failures =
    errors.length > 0 ? `; ${count(errors.length, 'entry', 'entries')} could not be restored` : '';
  if (applied) return `Restored ${copies}${failures}.\n`;
  return `${dryRunHead(view, ':')}${copies} would come back${failures}.\n${applyText(view, changes.length > 0)}`;
}
