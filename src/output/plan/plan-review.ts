/* Describes a plan for review: the data that it gives up first, then the changes on each node. */
import { join } from 'node:path';
import { count, number, offsetRangesText, sentenceList } from '../../basics/counting.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import { DATA_LOSS, reasonText } from '../../basics/next-command.js';
import { safeText } from '../../basics/safe-text.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { countOffsets, mergeRanges } from '../../basics/offset-ranges.js';
import { consumerSentences } from '../../policy/segment/findings/consumer-groups.js';
import { outsideOverrun, type SegmentUnproven } from '../../policy/segment/model/unproven.js';
import {
  changedCopies,
  countChangedCopies,
  segmentOf,
  bytesToStore,
  rebuiltNodes,
} from '../../policy/advice/plan/copy-files.js';
import {
  discardedFileOf,
  type ClusterPlan,
  type CopyPlan,
  type NodeOffsets,
  type NodePlan,
  type PlannedLoss,
  type UnresolvedSegment,
  type SegmentOffsets,
} from '../../policy/advice/plan/plan.js';
import { salvagedGroups } from '../../policy/advice/plan/salvage-losses.js';
import { joinSections, paragraph, paragraphs } from '../prose.js';
import type { Style } from '../style.js';
import { renderTable, type Column } from '../table.js';
import { renderUnproven, type RecordsPlace } from '../unproven-text.js';
import { bytesInUnits } from '../words.js';
import { listOf } from './name-list.js';
import { leftoverClauses } from './node-names.js';
import { renderAdvice } from './plan-advice.js';
import { renderRaftReview } from './raft-review.js';
import { renderSalvage } from './salvage-review.js';
import { IGNORED_FORMAT_RISK } from '../../policy/commands/candidate.js';

/** Limits for a plan of hundreds of segments. `--copies` lifts them. */
const MAX_LOSSES = 20;
const MAX_ROWS = 40;
const MIN_ROWS_PER_NODE = 2;

const RECONSTRUCTION_RISK =
  'A reconstructed record matches its checksum, but can be wrong in rare cases. See "malachi explain healed".';

export interface ReviewView {
  readonly style: Style;
  /** List every loss and every copy. */
  readonly copies: boolean;
  /** The path of the plan. */
  readonly path: string;
}

/** Such as `changes 9 copies of 7 segments on 3 nodes`. */
export function planSummary(plan: ClusterPlan): string {
  const nodes = plan.nodes.filter((node) => changedCopies(node).length > 0);
  const rebuilt = rebuiltNodes(plan);
  const raft = [
    ...(rebuilt.length > 0
      ? [
          `${plan.raftGroups?.some(({ salvage }) => salvage) ? 'salvages' : 'rebuilds'} the Raft state of ${listOf(rebuilt)}`,
        ]
      : []),
    ...leftoverClauses(plan),
  ];
  if (nodes.length === 0) return raft.join(', and ') || 'changes nothing';
  const segments = new Set(nodes.flatMap(changedCopies).map(segmentOf)).size;
  const copies = `changes ${count(countChangedCopies(plan), 'copy', 'copies')} of ${count(segments, 'segment')} on ${count(nodes.length, 'node')}`;
  return [...raft, copies].join(', and ');
}

export function renderReview(plan: ClusterPlan, view: ReviewView): string {
  const { style, copies } = view;
  const changed = plan.nodes.filter((node) => changedCopies(node).length > 0);
  const filled = new Set(
    plan.losses.flatMap(({ kind, segment }) => (kind === 'placeholders' ? segment : [])),
  );
  const isShort = copies || countChangedCopies(plan) <= MAX_ROWS;
  const rows = Math.max(MIN_ROWS_PER_NODE, Math.floor(MAX_ROWS / changed.length));
  return joinSections([
    renderLosses(plan, view) +
      renderPlanUnproven(plan, view) +
      renderAdvice(plan, style) +
      paragraphs([...consumerSentences(plan.consumerGroups), ...sourceSentences(plan)], style),
    renderRaftReview(plan, style),
    renderChanges(changed, filled, isShort ? Infinity : rows, style) +
      paragraphs(unresolvedSentences(plan), style),
  ]);
}

/** Empty if the plan gives up no data. */
export function renderLosses(plan: ClusterPlan, view: ReviewView): string {
  const risks = plan.options.ignoreFormat
    ? [
        reasonText({
          reason: `${IGNORED_FORMAT_RISK} The plan was made with that option.`,
          dataLoss: true,
        }),
      ]
    : [];
  return (
    paragraphs(risks, view.style) + renderSalvage(plan, view.style) + renderRecordLosses(plan, view)
  );
}

/** Whether the plan reports a loss, or leaves a segment to a decision. */
export function mayLoseData(plan: ClusterPlan): boolean {
  return plan.losses.length + plan.unresolved.length + salvagedGroups(plan).length > 0;
}

export function renderRecordLosses(plan: ClusterPlan, view: ReviewView): string {
  const { style, copies } = view;
  if (plan.losses.length === 0) return paragraphs(discardSentences(plan, view), style);
  const order = ['discarded', 'placeholders', 'removed'];
  const losses = plan.losses.toSorted((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
  const shown = copies ? losses : losses.slice(0, MAX_LOSSES);
  const label = style.chalk.red.bold(DATA_LOSS.trim());
  const lines = shown.map((loss) => paragraph(`${label} ${safeText(lossText(loss))}.`, style));
  const rest = losses.slice(shown.length);
  if (rest.length > 0) {
    const records = countOffsets(rest.flatMap(({ offsets }) => offsets));
    const total = records > 0n ? `, with at least ${count(records, 'record')}` : '';
    const more = `${count(rest.length, 'more loss', 'more losses')}${total}. To list all, add --copies to malachi apply.`;
    lines.push(paragraph(`${label} ${more}`, style));
  }
  return lines.join('') + paragraphs(discardSentences(plan, view), style);
}

const PRODUCE_AGAIN =
  'To produce a record again, send its JSON line through your client once the nodes run. See "Producing records again" in docs/finding-records.md.';

function expiredSentence(expired: readonly NodeOffsets[], showsAll: boolean): string {
  const places = expired.map(
    ({ segment, nodes, offsets }) =>
      `${segment} on ${sentenceList(nodes)} (${offsets.length > 0 ? count(countOffsets(offsets), 'record') : 'purged, or without intact records'})`,
  );
  return `The plan removes expired copies, because a node could serve them in place of new records: ${listOf(places, showsAll)}.`;
}

/** Explains the removals that are neither a loss nor an expiry. */
function redundantCopySentences(
  { nodes, losses, expired = [] }: ClusterPlan,
  showsAll: boolean,
): string[] {
  const explained = new Set(
    [...losses, ...expired].flatMap((entry) =>
      entry.nodes.map((node) => `${entry.segment} on ${node}`),
    ),
  );
  const places = nodes
    .flatMap(({ node, copies }) =>
      copies
        .filter(({ action }) => action === 'remove')
        .map((copy) => `${segmentOf(copy)} on ${node}`),
    )
    .filter((place) => !explained.has(place));
  if (places.length === 0) return [];
  return [
    `The plan removes stray copies that a node could adopt, and that have no needed record: ${listOf(places, showsAll)}.`,
  ];
}

/** Lists the overruns and the expired copies, and says where the discarded records are. */
function discardSentences(plan: ClusterPlan, { path, copies }: ReviewView): string[] {
  const { overruns = [], expired = [], discardedRecords, losses } = plan;
  const places = overruns.map(
    ({ segment, nodes, offsets }) =>
      `${segment} on ${sentenceList(nodes)} (${offsetRangesText(offsets)})`,
  );
  return [
    ...(places.length > 0 ? [`Overruns to discard: ${listOf(places, copies)}.`] : []),
    ...(expired.length > 0 ? [expiredSentence(expired, copies)] : []),
    ...redundantCopySentences(plan, copies),
    ...recordLocationSentences(plan, path),
    ...(discardedRecords && losses.some(({ kind }) => kind === 'discarded') ? [PRODUCE_AGAIN] : []),
  ];
}

function recordLocationSentences(
  { expired, expiredRecords, discardedRecords }: ClusterPlan,
  path: string,
): string[] {
  const sentences = expiredRecords
    ? [
        `Only the quarantine has the ${count(expiredRecords, 'expired record')}. See "malachi explain replay".`,
      ]
    : [];
  if (!discardedRecords) return sentences;
  const records = count(discardedRecords, expiredRecords ? 'other intact record' : 'intact record');
  const savesExpired = expired !== undefined && expiredRecords === undefined;
  const warning = savesExpired ? ' Do not produce those marked "expired" again.' : '';
  return [
    ...sentences,
    `${discardedFileOf(path)} has the ${records} that the plan discards.${warning}`,
  ];
}

/** The unproven records that the plan does not already list as overruns. */
function listedUnproven({ unproven = [], overruns = [] }: ClusterPlan): SegmentUnproven[] {
  const bySegment = Map.groupBy(overruns, ({ segment }) => segment);
  return unproven.flatMap((entry) =>
    outsideOverrun(
      entry,
      mergeRanges((bySegment.get(entry.segment) ?? []).flatMap(({ offsets }) => offsets)),
    ),
  );
}

export function renderPlanUnproven(plan: ClusterPlan, { style, copies }: ReviewView): string {
  const placeOf = ({ segment }: SegmentUnproven, name: string): RecordsPlace | null => {
    const node = plan.nodes.find((one) => one.node === name);
    const copy = node?.copies.find((one) => segmentOf(one) === segment);
    return node && copy ? { path: join(node.root, copy.path), isRemote: node.remote } : null;
  };
  return renderUnproven(listedUnproven(plan), { style, placeOf, showsAll: copies });
}

/** Recalls what the review listed, once the plan is applied. */
export function unprovenSentences(plan: ClusterPlan): string[] {
  return [...Map.groupBy(listedUnproven(plan), ({ kept }) => kept)].map(([kept, entries]) => {
    const places = entries.map(
      ({ segment, offsets }) => `${offsetRangesText(offsets)} of ${segment}`,
    );
    return `${kept ? 'Kept' : 'Dropped'} unproven records: ${listOf(places)}.`;
  });
}

function lossText({ segment, kind, nodes, offsets, reason }: PlannedLoss): string {
  const noun = kind === 'placeholders' ? 'unrecoverable record' : 'record';
  const records = `${count(countOffsets(offsets), noun)} (${offsetRangesText(offsets)})`;
  if (kind === 'placeholders') return `${segment}: empty placeholders replace ${records}`;
  const place = `${segment} on ${sentenceList(nodes)}`;
  if (offsets.length === 0) return `${place}: ${reason ?? 'records are discarded'}`;
  return `${place}: ${records} discarded${reason === null ? '' : `; ${reason}`}`;
}

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', flexible: true },
  { head: 'COPY', nodes: true },
  { head: 'CHANGE' },
  { head: 'RECORDS COPIED', align: 'right' },
  { head: 'OVERRUN', align: 'right' },
];

const VOLUME_WARNINGS = {
  empty: 'this log directory is empty. Check that the right volume is mounted.',
  swapped: 'this log directory seems to belong to another node. Check the mounts.',
};

/** @param filled the segments that receive placeholders. */
function renderChanges(
  nodes: readonly NodePlan[],
  filled: ReadonlySet<string>,
  maxRowsPerNode: number,
  style: Style,
): string {
  const rows = nodes.flatMap((plan) =>
    changedCopies(plan)
      .sort((a, b) => compareUtf8(segmentOf(a), segmentOf(b)))
      .slice(0, maxRowsPerNode)
      .map((copy) => rowOf(plan.node, copy, filled.has(segmentOf(copy)))),
  );
  const rest = sumOf(nodes, (plan) => changedCopies(plan).length) - rows.length;
  // A change that is the same on every node needs only one row.
  const merged = [...Map.groupBy(rows, (row) => row.toSpliced(1, 1).join()).values()].flatMap(
    (group) =>
      group.length === nodes.length && group.length > 2
        ? [itemAt(group, 0).with(1, `all ${group.length}`)]
        : group,
  );
  return [
    rows.length > 0 ? renderTable(COLUMNS, merged, style) : '',
    rest > 0 ? `And ${number(rest)} more. Add --copies to list them.\n` : '',
    paragraphs(nodes.flatMap(nodeSentences), style),
  ].join('');
}

/** The space includes the backups. */
function nodeSentences(plan: NodePlan): string[] {
  const { node, root, volumeDoubt } = plan;
  const space = bytesInUnits(sumOf(changedCopies(plan), bytesToStore));
  return [
    `${node}: ${root} needs about ${space} of free space.`,
    ...(volumeDoubt ? [`Warning: ${VOLUME_WARNINGS[volumeDoubt]}`] : []),
  ];
}

function rowOf(node: string, copy: CopyPlan, isFilled: boolean): string[] {
  const { action, copiedRecords, overrunRecords } = copy;
  const amount = (records: bigint): string => (records > 0n ? number(records) : '-');
  return [
    segmentOf(copy),
    node,
    isFilled ? `${action}, placeholders` : action,
    amount(copiedRecords),
    amount(overrunRecords),
  ];
}

/** Reports the records that come from a backup or a reconstruction, and the failed reconstructions. */
export function sourceSentences({
  reconstructed,
  notReconstructed = [],
  donated = [],
}: ClusterPlan): string[] {
  const placeOf = ({ segment, offsets }: SegmentOffsets): string =>
    `${offsetRangesText(offsets)} of ${segment}`;
  const sentence = (places: readonly string[], text: (list: string) => string): string[] =>
    places.length > 0 ? [text(listOf(places))] : [];
  return [
    ...sentence(
      donated.map((one) => `${placeOf(one)} from ${sentenceList(one.nodes)}`),
      (list) => `Taken from a backup: ${list}.`,
    ),
    ...sentence(
      reconstructed.map(placeOf),
      (list) =>
        `The plan reconstructs records that are not intact on any replica: ${list}. ${RECONSTRUCTION_RISK}`,
    ),
    ...sentence(
      notReconstructed.map(placeOf),
      (list) => `Reconstruction was tried and failed for ${list}.`,
    ),
  ];
}

/** For a page that already describes each group's position. */
export function protectedGroupSentences({ consumerGroups = [] }: ClusterPlan): string[] {
  const segments = new Set(consumerGroups.flatMap((gap) => (gap.resolved ? gap.segment : [])));
  return segments.size > 0
    ? [`The plan extends ${listOf([...segments])} to the committed offset.`]
    : [];
}

const UNRESOLVED: Readonly<Record<UnresolvedSegment['reason'], (segment: string) => string>> = {
  conflict: (segment) =>
    `Choose which records to keep: malachi diagnose lists the choices. ${DATA_LOSS}to discard the other versions, plan again with --prefer ${segment}=NODE.`,
  lost: (segment) =>
    `Records are not intact on any replica. Plan again with --donor BACKUP. ${DATA_LOSS}without a backup, plan again with --fill-lost ${segment}.`,
  metadata: () =>
    'The metadata may be stale, or a seal needs confirmation. See the steps of malachi diagnose.',
  other: () => 'See the steps of malachi diagnose.',
};

export function unresolvedSentences({ unresolved }: ClusterPlan): string[] {
  return [...Map.groupBy(unresolved, ({ reason }) => reason)].map(([reason, group]) => {
    const names = group.map(({ segment }) => segment);
    const example = names.length === 1 ? names.join() : 'SEGMENT';
    return `Not resolved: ${listOf(names)}. ${UNRESOLVED[reason](example)}`;
  });
}
