import type { ReindexedFile } from '../../operations/reindex/reindex-file.js';
import type { ReindexResult } from '../../operations/reindex/reindex.js';
import type { RunView } from '../page.js';
import { breakdown, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { applyText, failedPathsText } from './change-lines.js';
import { RootTables } from './root-tables.js';
import { type Style } from '../style.js';
import { count, ignoredFilesRemarks, number, numberOr } from '../words.js';
import { labelOf } from '../labels.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'INDEX' },
  { head: 'ENTRIES', align: 'right' },
];

/** Text output of `reindex`: the state of each sidecar index, and next steps. */
export function renderReindex(result: ReindexResult, view: RunView): string {
  const { style } = view;
  const rebuilt: Column = { head: result.applied ? 'REBUILT' : 'WOULD REBUILD', align: 'right' };
  const table = new RootTables(
    [...COLUMNS, rebuilt],
    (file: ReindexedFile) => rowOf(file, style),
    style,
  );
  const rows = result.files.map((file) => table.add(file)).join('') + table.end();
  const { applied, summary, errors } = result;
  const run = { ...view, applied };
  const parts = {
    verdict: verdictOf(result),
    rows: rows.replace(/\n$/, ''),
    exceptions: paragraphs(
      [
        ...(summary.lost_end > 0 ? [PRESERVED] : []),
        ...(result.files.some(losesManifest) ? [REMOVED] : []),
        ...ignoredFilesRemarks(result.ignoredFiles),
      ],
      style,
    ),
    next: applyText(run, summary.rebuilt > 0, errors),
  };
  return renderResult(parts, run);
}

const PRESERVED =
  'Indexes that refer to lost records are preserved as evidence. See malachi explain lost_end.';

const REMOVED =
  'A file without records must have no manifest, so its manifest is removed instead of rebuilt.';

function losesManifest({ manifest, rebuilt, rebuiltEntries }: ReindexedFile): boolean {
  return rebuilt && manifest.status === 'bad' && rebuiltEntries === 0;
}

/** The key order is also the order of states in the summary line. */
const COLOURS = {
  ok: 'green',
  other: 'green',
  partial: 'yellow',
  stale: 'yellow',
  bad: 'red',
  missing: 'yellow',
  damaged: 'red',
  lost_end: 'red',
} as const;

function rowOf(file: ReindexedFile, style: Style): Row {
  const { segment, baseOffset, state, entries, manifest, rebuiltEntries, rebuilt } = file;
  const isManifestBad = manifest.status === 'bad';
  return [
    segment,
    baseOffset.toString(),
    {
      text: labelOf(state) + (isManifestBad ? ', bad manifest' : ''),
      paint: style.chalk[isManifestBad ? 'red' : COLOURS[state]],
    },
    numberOr('', entries),
    rebuilt && rebuiltEntries !== null ? number(rebuiltEntries) : '',
  ];
}

function verdictOf({ applied, summary, errors }: ReindexResult): string {
  const outcome = breakdown(Object.keys(COLOURS) as ReindexedFile['state'][], summary);
  const remark =
    summary.unsealed > 0
      ? `; no index is needed for ${count(summary.unsealed, 'unsealed file')}`
      : '';
  const amount = number(summary.rebuilt);
  const forecast = summary.rebuilt > 0 ? ` ${amount} would be rebuilt.` : '';
  const end = applied ? ` Rebuilt ${amount}.` : forecast;
  const indexes = count(summary.files, 'index', 'indexes');
  return `${indexes}${outcome}${remark}${failedPathsText(errors)}.${end}`;
}
