import type { ReindexedFile } from '../../operations/reindex/reindex-file.js';
import type { ReindexResult } from '../../operations/reindex/reindex.js';
import type { Candidate } from '../../policy/commands/candidate.js';
import { breakdown, separateParagraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { failedPathsText } from './change-lines.js';
import { RootTables } from './root-tables.js';
import { VolumeAdvice, type PathsView } from './volume-advice.js';
import type { Style } from '../style.js';
import { count, ignoredFilesRemarks, number, numberOr, upperFirst } from '../words.js';
import { labelOf } from '../labels.js';
import { applyingOffers } from './follow-ups.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'INDEX' },
  { head: 'ENTRIES', align: 'right' },
];

/** Text output of `reindex`: the state of each sidecar index, and next steps. */
export function renderReindex(result: ReindexResult, view: PathsView): string {
  const { style } = view;
  const rebuilt: Column = { head: result.applied ? 'REBUILT' : 'WOULD REBUILD', align: 'right' };
  const table = new RootTables(
    [...COLUMNS, rebuilt],
    (file: ReindexedFile) => rowOf(file, style),
    style,
  );
  const rows = result.files.map((file) => table.add(file)).join('') + table.end();
  const { applied, summary } = result;
  const run = { ...view, applied };
  const parts = {
    verdict: verdictOf(result),
    rows: rows.replace(/\n$/, ''),
    exceptions: separateParagraphs(
      [
        ...(summary.lost_end > 0 ? [PRESERVED] : []),
        ...(result.files.some(losesManifest) ? [REMOVED] : []),
        ...ignoredFilesRemarks(result.ignoredFiles),
      ],
      style,
    ),
    errors: result.errors,
    next: nextSteps(result, view),
  };
  return renderResult(parts, run);
}

function nextSteps(
  { applied, files, summary, errors }: ReindexResult,
  view: PathsView,
): Candidate[] {
  const apply = applyingOffers({ ...view, applied }, summary.rebuilt > 0, errors);
  const needsCheck = summary.rebuilt + summary.damaged + summary.lost_end > 0;
  if (apply.length > 0 || !needsCheck) return apply;

  const volumes = new VolumeAdvice(view);
  for (const file of files) volumes.add(file);
  return [volumes.beforeStart()];
}

export function reindexQuestion({ files }: ReindexResult): string {
  const { rebuilt, removed } = countChanges(files);
  const changes = [
    ...(rebuilt > 0 ? [`write ${count(rebuilt, 'index', 'indexes')}`] : []),
    ...(removed > 0 ? [`remove ${count(removed, 'manifest')}`] : []),
  ];
  return `${upperFirst(changes.join(' and '))}?`;
}

function countChanges(files: readonly ReindexedFile[]): { rebuilt: number; removed: number } {
  return { rebuilt: files.filter(isRebuilt).length, removed: files.filter(losesManifest).length };
}

/** A file that loses its manifest counts as rebuilt only if its index is written too. */
function isRebuilt(file: ReindexedFile): boolean {
  return file.rebuilt && !(losesManifest(file) && file.state === 'ok');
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
  const { segment, baseOffset, state, entries, manifest, rebuiltEntries } = file;
  const isManifestBad = manifest.status === 'bad';
  return [
    segment,
    baseOffset.toString(),
    {
      text: labelOf(state) + (isManifestBad ? ', bad manifest' : ''),
      paint: style.chalk[isManifestBad ? 'red' : COLOURS[state]],
    },
    numberOr('', entries),
    isRebuilt(file) && rebuiltEntries !== null ? number(rebuiltEntries) : '',
  ];
}

function verdictOf(result: ReindexResult): string {
  const { summary, errors } = result;
  const outcome = breakdown(Object.keys(COLOURS) as ReindexedFile['state'][], summary);
  const remark =
    summary.unsealed > 0
      ? `; no index is needed for ${count(summary.unsealed, 'unsealed file')}`
      : '';
  const indexes = count(summary.files, 'index', 'indexes');
  const totals = `${indexes}${outcome}${remark}${failedPathsText(errors)}.`;
  return [totals, ...changeSentences(result)].join(' ');
}

function changeSentences({ applied, files }: ReindexResult): string[] {
  const { rebuilt, removed } = countChanges(files);
  const manifests = count(removed, 'manifest');
  const [rebuilding, removal] = applied
    ? [`Rebuilt ${number(rebuilt)}.`, `Removed ${manifests}.`]
    : [`${number(rebuilt)} would be rebuilt.`, `${manifests} would be removed.`];

  if (removed > 0) return rebuilt > 0 ? [rebuilding, removal] : [removal];
  return applied || rebuilt > 0 ? [rebuilding] : [];
}
