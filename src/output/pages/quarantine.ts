import { DATA_LOSS } from '../../basics/next-command.js';
import { sumOf } from '../../basics/lists.js';
import type { ListedRun, RunList } from '../../operations/quarantine/list-runs.js';
import type { PruneResult } from '../../operations/quarantine/prune.js';
import type { RunView } from '../page.js';
import { indented, joinSections, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { renderTable, type Column } from '../table.js';
import { bytesInUnits, count, firstOf, number } from '../words.js';
import { failedPathsText } from './change-lines.js';
import { valuesOf } from '../../policy/commands/command-call.js';
import { applyingOffers } from './follow-ups.js';

const MAX_LISTED_SEGMENTS = 3;
/** A put-back of version 0.13.0 recorded a donor for each copy. */
const MAX_LISTED_DONORS = 10;

const entriesText = (entries: number): string => count(entries, 'entry', 'entries');

/** Text output of `quarantine list`: one block for each run. */
export function renderRunList(list: RunList, view: RunView): string {
  const { runs, unfinished, partlyPruned, errors } = list;
  const total = runs.length === 0 ? 'No runs found' : count(runs.length, 'run');
  const remarks = partlyPruned.length > 0 ? [INTERRUPTED_PRUNE] : [];
  const parts = {
    verdict: `${total}${failedPathsText(errors)}.`,
    rows: joinSections(runs.map((run) => renderRun(run, view))),
    exceptions: unfinishedText(unfinished, view) + paragraphs(remarks, view.style),
  };
  return renderResult(parts, view);
}

const INTERRUPTED_PRUNE = 'A prune was interrupted. Run it again to finish deleting its entries.';

function renderRun(run: ListedRun, { style }: RunView): string {
  const { id, startedAt, user, host, command, sources, plan } = run;
  const segments = firstOf(run.segments, MAX_LISTED_SEGMENTS, (rest) => `${rest} more`);
  const donors = firstOf(
    sources?.donors ?? [],
    MAX_LISTED_DONORS,
    (rest) => `${number(rest)} more (see --json)`,
  );
  const fields: [label: string, values: readonly string[]][] = [
    ['Started', [startedAt]],
    ['User', user === null ? [] : [`${user} on ${host}`]],
    ['Command', [command ?? `${run.operation} (earlier release, no details recorded)`]],
    ['Plan', plan === null ? [] : [plan]],
    ['Resumed', run.resumed],
    ['Undid', run.undid ?? []],
    ['Replicas', sources?.replicas ?? []],
    ['Donors', donors],
    ['Metadata', sources?.metadata ?? []],
    ['Segments', [segments.join(', ')]],
    ['Backups', run.undid ? [] : [`${entriesText(run.entries)}, ${bytesInUnits(run.bytes)}`]],
  ];
  const lines = fields.flatMap(([label, values]) =>
    values.map((value, at) => (at === 0 ? `${label}:` : '').padEnd(10) + safeText(value)),
  );
  return `${style.chalk.bold(`Run ${safeText(id)}`)}\n${indented(lines)}`;
}

function unfinishedText(entries: readonly string[], { style }: RunView): string {
  if (entries.length === 0) return '';
  const text =
    'These entries have no manifest, so they are neither restored nor pruned. They may contain ' +
    `the only copy of the records that a change removed. ${DATA_LOSS}if you do not need those records, delete the entries with rm -r:`;
  return paragraphs([text], style) + indented(entries.map(safeText));
}

const COLUMNS: readonly Column[] = [
  { head: 'RUN' },
  { head: 'SEGMENT', flexible: true },
  { head: 'ENTRIES', align: 'right' },
  { head: 'BYTES', align: 'right' },
];

/** Text output of `quarantine prune`. */
export function renderPruning(result: PruneResult, runView: RunView): string {
  const { applied, pruned, partlyPruned, unfinished, errors } = result;
  const view = { ...runView, applied };
  const bytesOf = (entries: typeof pruned): number => sumOf(entries, ({ bytes }) => bytes);
  const rows = [...Map.groupBy(pruned, ({ runId }) => runId)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([id, entries]) =>
      [...Map.groupBy(entries, ({ segment }) => segment)].map(([segment, group]) => [
        id,
        segment,
        number(group.length),
        number(bytesOf(group)),
      ]),
    );
  const amount = `${entriesText(pruned.length)} (${bytesInUnits(bytesOf(pruned))})`;
  const lines: string[] = [];
  if (pruned.length > 0)
    lines.push(
      applied
        ? `Deleted ${amount}.`
        : `DATA LOSS: would delete ${amount}. Their changes could no longer be undone.`,
    );
  if (partlyPruned.length > 0)
    lines.push(
      `${applied ? 'Finished' : 'Would finish'} deleting ${entriesText(partlyPruned.length)} from an interrupted prune.`,
    );
  const next = applyingOffers(view, lines.length > 0, errors);
  if (errors.length > 0) lines.push(`${count(errors.length, 'path')} could not be pruned.`);
  const parts = {
    verdict: lines.length > 0 ? lines.join(' ') : 'Nothing to delete: no entry matches.',
    rows: rows.length > 0 ? renderTable(COLUMNS, rows, view.style) : '',
    exceptions: [pruned.length > 0 ? minutesText(view) : '', unfinishedText(unfinished, view)],
    next,
  };
  return renderResult(parts, view);
}

/** Other tools read 6m as six months. */
function minutesText({ call, style }: RunView): string {
  const minutes = /^(\d+)m$/.exec(valuesOf(call, '--older-than').slice(-1).join())?.[1];
  if (minutes === undefined) return '';
  const text = `--older-than ${minutes}m means ${count(Number(minutes), 'minute')}. For months, give days, such as ${30 * Number(minutes)}d.`;
  return paragraphs([text], style);
}
