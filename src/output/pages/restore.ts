import { sumOf } from '../../basics/lists.js';
import type { RestoreResult } from '../../operations/restore/restore-entries.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RunView, ChangeView } from '../page.js';
import { safeText } from '../../basics/safe-text.js';
import { renderTable, type Column } from '../table.js';
import { count, numberOr } from '../words.js';
import { applyText, dryRunBanner } from './change-lines.js';
import { outcomeLabel } from '../labels.js';

const COLUMNS: readonly Column[] = [
  { head: 'FILE' },
  { head: 'CHANGE' },
  { head: 'BYTES AFTER', align: 'right' },
];

/** Text output of `restore`: the changed files and their new sizes, per quarantine entry. */
export function renderRestoration(result: RestoreResult, view: RunView): string {
  const run = { ...view, applied: result.applied };
  const sections = result.results.map((copy) => renderCopy(copy, run));
  return dryRunBanner(run) + [...sections, renderSummary(result, run)].join('\n');
}

function renderCopy(
  { entry, directory, files }: Restoration,
  { applied, style }: ChangeView,
): string {
  const title = `${style.chalk.bold(safeText(entry))}\nbackup of ${safeText(directory)}\n`;
  if (files.length === 0)
    return `${title}Nothing to restore: the copy already matches the backup.\n`;
  const rows = files.map(({ name, change, bytes }) => [
    name,
    outcomeLabel(change, applied),
    numberOr('', bytes),
  ]);
  const warnings = files.flatMap(({ name, unreadableBytes }) =>
    unreadableBytes === undefined
      ? []
      : `${name}: ${count(unreadableBytes, 'byte')} in bad sectors were not backed up.\n` +
        'The restored file is corrupt there. Repair the copy before starting the node.\n',
  );
  return title + renderTable(COLUMNS, rows, style) + warnings.join('');
}

function renderSummary({ applied, results, errors }: RestoreResult, view: ChangeView): string {
  const changes = results.filter(({ files }) => files.length > 0);
  const bytes = sumOf(changes, ({ restoredBytes }) => restoredBytes);
  const directories = new Set(changes.map(({ directory }) => directory));
  const copies = `${count(directories.size, 'copy', 'copies')}, ${count(bytes, 'byte')} of log data`;
  const failures =
    errors.length > 0 ? `; ${count(errors.length, 'entry', 'entries')} could not be restored` : '';
  if (applied)
    return `Restored ${copies}${failures}.\n${changes.length > 0 ? 'Run malachi diagnose before starting any node.\n' : ''}`;
  return `Would restore ${copies}${failures}.\n${applyText(view, changes.length > 0, errors)}`;
}
