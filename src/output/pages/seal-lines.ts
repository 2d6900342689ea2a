import type { OverrunPlanResult } from '../../engine/assess/plan-overrun.js';
import { hasOption, type CommandCall } from '../../policy/common/command-call.js';
import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { countSkips, type SkipReason } from '../../policy/seal/skipped-copies.js';
import type { RunView } from '../page.js';
import { paragraph, paragraphs } from '../prose.js';
import { type Style } from '../style.js';
import type { Column } from '../table.js';
import { count, number, firstOf, numberOr, leftoversText } from '../words.js';

/** Limit for text output. JSON output lists every segment. */
const SHOWN = 10;
const ALARM = 'NO COMPLETE COPY';

/** Warns about segments where no copy reaches the sealed length. Empty if there are none. */
export function unreachedText(segments: readonly UnreachedSegment[], style: Style): string {
  if (segments.length === 0) return '';
  const heads = firstOf(
    segments.map(headOf),
    SHOWN,
    (rest) => `${ALARM} of ${count(rest, 'more segment')}.`,
  );
  const advice =
    'Backfill needs a complete copy, so it cannot fix this. Back up every copy. Do not start the nodes: they may ' +
    'discard the remaining records. Run malachi diagnose --plan-out to see whether the copies together contain every record. ' +
    'If the snapshot was written by hand, first check its topic name, length and byte_size.';
  return style.chalk.red.bold(paragraphs(heads, style)) + paragraph(advice, style);
}

const SKIP_TEXTS: Readonly<
  Record<Exclude<SkipReason, 'active'>, (amount: number, isPartial: boolean) => string>
> = {
  replica_not_supplied: (amount, isPartial) =>
    `${copies(amount)} on a node that was not checked${isPartial ? '' : '. Their segments wait: add or reach that node, or use --partial'}`,
  unreadable: (amount, isPartial) =>
    `${copies(amount)} that could not be measured${isPartial ? '' : '. Their segments wait: use --partial for the other copies'}`,
  failed: (amount) => `${copies(amount)} that --failed excludes`,
  under_replicated: (amount) =>
    `${count(amount, 'segment')} with fewer replicas than --replication-factor`,
  uncertain: (amount) => `${count(amount, 'segment')} whose seal the Raft state does not prove`,
  foreign_id: (amount) =>
    `${count(amount, 'segment ID')} without a matching directory name: a "seq" is null, or the topic name is not path-safe`,
  not_in_metadata: (amount) =>
    `${copies(amount)} that the metadata does not list. It may be old, or omit a topic`,
  not_a_replica: (amount) => `${copies(amount)} on a node outside the replica set`,
};

function copies(amount: number): string {
  return count(amount, 'copy', 'copies');
}

export const LAST_BATCH = 'This is the last batch.';

/** The offsets that `seal_at` takes. */
export const SEAL_COLUMNS: readonly Column[] = [
  { group: 'SEAL AT', head: 'START', align: 'right' },
  { group: 'SEAL AT', head: 'END', align: 'right' },
];

export const SEAL_LEGEND = 'START and END are offsets; END is exclusive.';

/** Offers a single run instead of further batches. `--all` cannot be combined with `--plan`. */
export function singleRunText({ call, style }: RunView): string {
  const condition = hasOption(call, '--plan') ? ' without --plan' : '';
  return paragraph(
    `Each batch reads the entire cluster again. To avoid that, use settle --all${condition}.`,
    style,
  );
}

export function confirmedSentences(amount: number): string[] {
  if (amount === 0) return [];
  return [
    `${count(amount, 'fenced copy keeps', 'fenced copies keep')} bytes after the seal, such as rot. To truncate them, settle with --drop-rot.`,
  ];
}

/** Counts what was not compared with a seal, by reason. An active segment has no seal, so it is no exception. */
export function skippedSentences(
  {
    skipped,
    leftovers = [],
    skippedOverruns,
  }: Pick<OverrunPlanResult, 'skipped' | 'leftovers' | 'skippedOverruns'>,
  call: CommandCall,
): string[] {
  const expired = new Set(leftovers);
  const counts = countSkips(skipped.filter(({ segment }) => !expired.has(segment)));
  const overruns = `${count(skippedOverruns, 'skipped copy is', 'skipped copies are')} overrun.`;
  return [
    ...(Object.entries(counts) as [SkipReason, number][]).flatMap(([reason, amount]) =>
      reason === 'active'
        ? []
        : `Skipped ${SKIP_TEXTS[reason](amount, hasOption(call, '--partial'))} (${reason}).`,
    ),
    ...(skippedOverruns > 0 ? [overruns] : []),
    ...(leftovers.length > 0 ? [leftoversText(leftovers)] : []),
  ];
}

function headOf({ segment, length, byteSize, best, unknown }: UnreachedSegment): string {
  const has =
    best === null
      ? 'no copy matches the seal'
      : best.records === null
        ? `the best copy, on ${best.replica}, has at most ${numberOr('?', best.bytes)} of ${number(byteSize)} bytes`
        : `the best copy, on ${best.replica}, has ${number(best.records)} of ${count(length, 'record')}`;
  const others = unknown.length > 0 ? ` (not checked: ${unknown.join(', ')})` : '';
  return `${ALARM} of ${segment}: ${has}${others}.`;
}
