/* Describes the Raft part of a plan. It names groups and counts entries, but never shows one. */
import { count, number, sentenceList } from '../../basics/counting.js';
import { lacksMajority, rebuiltNodes } from '../../policy/plan/copy-files.js';
import type { ClusterPlan, PlannedGroup } from '../../policy/plan/plan.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { paragraphs } from '../prose.js';
import type { Style } from '../style.js';
import { renderTable, type Column } from '../table.js';
import { renameSentences } from './node-names.js';

const COLUMNS: readonly Column[] = [
  { head: 'RAFT GROUP', flexible: true, title: true },
  { head: 'ENTRIES', align: 'right' },
  { head: 'UNCOMMITTED', align: 'right' },
  { head: 'SOURCE', nodes: true },
];

/** Empty if the plan has no Raft part. */
export function renderRaftReview(plan: ClusterPlan, style: Style): string {
  const { raftGroups: groups } = plan;
  if (!groups) return '';
  if (rebuiltNodes(plan).length === 0)
    return paragraphs(['No Raft directory needs a rebuild.'], style);
  const rows = groups.map(({ group, entries, uncommitted, sources }) => [
    group,
    number(entries),
    uncommitted > 0 ? number(uncommitted) : '-',
    sources.join(', ') || '-',
  ]);
  const hasTail = groups.some(({ uncommitted }) => uncommitted > 0);
  const tail = hasTail
    ? ['The uncommitted entries become committed. They may have been acknowledged.']
    : [];
  const hasSurvivors = groups.some(({ sources }) => sources.length > 0);
  const table = hasSurvivors ? renderTable(COLUMNS, rows, style) : '';
  return table + paragraphs([...tail, ...raftWarnings(plan), ...renameSentences(plan)], style);
}

/** The losses and risks of a rebuild. */
export function raftWarnings({ raftGroups: groups = [], options }: ClusterPlan): string[] {
  // The review of a salvage covers these groups.
  const isSalvage = groups.some(({ salvage }) => salvage);
  const risky = isSalvage ? [] : groups.filter(lacksMajority).map(({ group }) => group);
  return [
    ...groups.flatMap(droppedSentences),
    ...(risky.length > 0
      ? [
          `Warning: fewer than half of the members of ${risky.length === groups.length ? 'each Raft group' : sentenceList(risky)} survive. The newest entries, such as new topics, users or consumer offsets, may be lost, and this cannot be detected.`,
        ]
      : []),
    ...(groups.length > 0 && options.without.length > 0
      ? [`Never start ${sentenceList(options.without)} with the old disk again.`]
      : []),
  ];
}

function droppedSentences({ group, dropped }: PlannedGroup): string[] {
  return dropped.map(
    ({ nodes, commands }) =>
      `${DATA_LOSS}another history of ${group}, with at least ${count(commands, 'command')}, is discarded on ${sentenceList(nodes)}.`,
  );
}
