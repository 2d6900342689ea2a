import type { ReindexedFile } from '../../operations/reindex/reindex-file.js';
import type { ReindexAnswer } from '../../operations/reindex/reindex.js';
import { countUndone } from '../../operations/work/problem.js';
import type { CommandCall } from '../../policy/command-call.js';
import { applyingLine } from '../command-line.js';
import type { RunView } from '../page.js';
import { RootTables } from './root-tables.js';
import { proseColumns, type Style } from '../style.js';
import type { Cell, Column } from '../table.js';
import { count, number, sentenceList, wrap } from '../words.js';

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'BASE OFFSET', align: 'right' },
  { head: 'INDEX' },
  { head: 'ENTRIES', align: 'right' },
  { head: 'REBUILT', align: 'right' },
];

/** The answer for a person: how each sidecar stands, and how to go on. */
export function renderReindex(answer: ReindexAnswer, view: RunView): string {
  const { call, style } = view;
  const table = new RootTables(COLUMNS, (file: ReindexedFile) => rowOf(file, style), style);
  const tables = answer.files.map((file) => table.add(file)).join('') + table.end();
  return tables + closing(answer, call, style, view);
}

function rowOf(file: ReindexedFile, style: Style): (Cell | string)[] {
  const { green, yellow, red } = style.chalk;
  const paint = {
    ok: green,
    other: green,
    partial: yellow,
    stale: yellow,
    missing: yellow,
    bad: red,
    lost_end: red,
  };
  const { segment, baseOffset, state, entries, manifest, rebuiltEntries, rebuilt } = file;
  const isManifestBad = manifest.status === 'bad';
  return [
    segment,
    baseOffset.toString(),
    {
      text: isManifestBad ? `${state}, bad manifest` : state,
      paint: state === 'damaged' || isManifestBad ? red : paint[state],
    },
    entries === null ? '' : number(entries),
    rebuilt && rebuiltEntries !== null ? number(rebuiltEntries) : '',
  ];
}

const STATES = [
  'ok',
  'other',
  'partial',
  'stale',
  'bad',
  'missing',
  'damaged',
  'lost_end',
] as const;

function closing(
  { applied, summary, errors }: ReindexAnswer,
  call: CommandCall,
  style: Style,
  { asks = false }: RunView,
): string {
  const parts = STATES.filter((state) => summary[state] > 0).map(
    (state) => `${number(summary[state])} ${state}`,
  );
  const outcome = parts.length > 0 ? `: ${sentenceList(parts)}` : '';
  const unsealed = summary.unsealed > 0 ? `; none is due for ${unsealedFiles(summary)}` : '';
  const undone = countUndone(errors);
  const failed = undone > 0 ? `; ${count(undone, 'path')} could not be done` : '';
  const start = applied || asks ? '' : 'Dry run, nothing was changed. ';
  const rebuilt = number(summary.rebuilt);
  const would = summary.rebuilt > 0 ? ` ${rebuilt} would be rebuilt.` : '';
  const end = applied ? ` Rebuilt ${rebuilt}.` : would;
  const indexes = count(summary.files, 'index', 'indexes');
  const proof =
    summary.lost_end > 0
      ? ' A sidecar that tells of lost records stays, for it is the proof of them: malachi explain lost_end.'
      : '';
  const line = `${start}${indexes}${outcome}${unsealed}${failed}.${end}${proof}`;
  const isDue = !applied && !asks && summary.rebuilt > 0;
  const next = isDue ? `To do it:\n  ${applyingLine(call)}\n` : '';
  return `${wrap(line, proseColumns(style)).join('\n')}\n${next}`;
}

function unsealedFiles({ unsealed }: ReindexAnswer['summary']): string {
  return count(unsealed, 'unsealed file');
}
