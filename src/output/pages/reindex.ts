import type { ReindexedFile } from '../../operations/reindex/reindex-file.js';
import type { ReindexAnswer } from '../../operations/reindex/reindex.js';
import type { RunView, ChangeView } from '../page.js';
import { breakdown, paragraph } from '../prose.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { applyText, dryRunHead, undoneText } from './change-lines.js';
import { RootTables } from './root-tables.js';
import { type Style } from '../style.js';
import { count, number, numberOr } from '../words.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'INDEX' },
  { head: 'ENTRIES', align: 'right' },
  { head: 'REBUILT', align: 'right' },
];

/** The answer for a person: how each sidecar stands, and how to go on. */
export function renderReindex(answer: ReindexAnswer, view: RunView): string {
  const { style } = view;
  const table = new RootTables(COLUMNS, (file: ReindexedFile) => rowOf(file, style), style);
  const tables = answer.files.map((file) => table.add(file)).join('') + table.end();
  return tables + closing(answer, { ...view, applied: answer.applied });
}

/** In the order of the sum. */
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
      text: isManifestBad ? `${state}, bad manifest` : state,
      paint: style.chalk[isManifestBad ? 'red' : COLOURS[state]],
    },
    numberOr('', entries),
    rebuilt && rebuiltEntries !== null ? number(rebuiltEntries) : '',
  ];
}

function closing({ applied, summary, errors }: ReindexAnswer, view: ChangeView): string {
  const outcome = breakdown(Object.keys(COLOURS) as ReindexedFile['state'][], summary);
  const remark =
    summary.unsealed > 0 ? `; none is due for ${count(summary.unsealed, 'unsealed file')}` : '';
  const amount = number(summary.rebuilt);
  const forecast = summary.rebuilt > 0 ? ` ${amount} would be rebuilt.` : '';
  const end = applied ? ` Rebuilt ${amount}.` : forecast;
  const indexes = count(summary.files, 'index', 'indexes');
  const proof =
    summary.lost_end > 0
      ? ' A sidecar that tells of lost records stays, for it is the proof of them: malachi explain lost_end.'
      : '';
  const line = `${dryRunHead(view, '.')}${indexes}${outcome}${remark}${undoneText(errors)}.${end}${proof}`;
  return paragraph(line, view.style) + applyText(view, summary.rebuilt > 0);
}
