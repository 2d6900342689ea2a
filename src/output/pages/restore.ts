import { sumOf } from '../../basics/lists.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RestoreResult } from '../../operations/restore/restore-entries.js';
import type { CommandCall } from '../../policy/common/command-call.js';
import type { RunView } from '../page.js';
import { paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { renderTable, type Column } from '../table.js';
import { count, number } from '../words.js';
import { afterRestoreText, applyText } from './change-lines.js';

const COLUMNS: readonly Column[] = [
  { head: 'COPY', flexible: true, title: true },
  { head: 'OUTCOME' },
  { head: 'FILES', align: 'right' },
  { head: 'LOG BYTES', align: 'right' },
];

/** Text output of `restore`, with one row for each quarantine entry. */
export function renderRestoration(
  result: RestoreResult,
  runView: RunView,
  diagnosis: CommandCall | null = null,
): string {
  const { applied, results, errors } = result;
  const view = { ...runView, applied };
  const hasChanges = results.some(({ files }) => files.length > 0);
  const rows = results.map(({ directory, files, restoredBytes }) => [
    directory.replace(`${process.cwd()}/`, ''),
    files.length === 0 ? 'unchanged' : applied ? 'restored' : 'would restore',
    number(files.length),
    number(restoredBytes),
  ]);
  return renderResult(
    {
      verdict: verdictOf(result),
      rows: rows.length > 0 ? renderTable(COLUMNS, rows, view.style) : '',
      exceptions: paragraphs(results.flatMap(badSectorSentences), view.style),
      next:
        applied && hasChanges
          ? afterRestoreText(diagnosis, view)
          : applyText(view, hasChanges, errors),
    },
    view,
  );
}

function badSectorSentences({ directory, files }: Restoration): string[] {
  return files.flatMap(({ name, unreadableBytes }) =>
    unreadableBytes === undefined
      ? []
      : `${directory}/${name}: ${count(unreadableBytes, 'byte')} in bad sectors were not backed up. ` +
        'The restored file is corrupt there. Repair the copy before starting the node.',
  );
}

function verdictOf({ applied, results, errors }: RestoreResult): string {
  const changes = results.filter(({ files }) => files.length > 0);
  if (changes.length + errors.length === 0)
    return `Nothing to restore${results.length > 0 ? ': every copy already matches its backup' : ''}.`;
  const bytes = sumOf(changes, ({ restoredBytes }) => restoredBytes);
  const directories = new Set(changes.map(({ directory }) => directory));
  const copies = `${count(directories.size, 'copy', 'copies')}, ${count(bytes, 'byte')} of log data`;
  const failures =
    errors.length > 0 ? `; ${count(errors.length, 'entry', 'entries')} could not be restored` : '';
  return `${applied ? 'Restored' : 'Would restore'} ${copies}${failures}.`;
}
