/* Describes the Raft part of a plan. It names groups and counts entries, but never shows one. */
import { count, number, sentenceList } from '../../basics/counting.js';
import { ACLS_GROUP, POLICIES_GROUP, USERS_GROUP, storesTopics } from '../../format/raft/groups.js';
import { lacksMajority, rebuiltNodes } from '../../policy/advice/plan/copy-files.js';
import type { ClusterPlan, PlannedGroup } from '../../policy/advice/plan/plan.js';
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
  return [
    ...groups.flatMap(droppedSentences),
    ...(isSalvage ? [] : minoritySentences(groups)),
    ...(groups.length > 0 && options.without.length > 0
      ? [`Never start ${sentenceList(options.without)} with the old disk again.`]
      : []),
  ];
}

/** The surviving member may predate an upgrade, so its machine version rules out nothing. */
function minoritySentences(groups: readonly PlannedGroup[]): string[] {
  const risky = groups.filter(lacksMajority).map(({ group }) => group);
  if (risky.length === 0) return [];

  const which = risky.length === groups.length ? 'each Raft group' : sentenceList(risky);
  const safeguards = [
    ...(risky.includes(USERS_GROUP) ? ['users', 'API tokens'] : []),
    ...(risky.includes(ACLS_GROUP) ? ['rights'] : []),
    ...(risky.includes(POLICIES_GROUP) ? ['policies'] : []),
    ...(risky.some(storesTopics) ? ['policy bindings', 'legal holds', 'purges'] : []),
  ];
  const examples = risky.some(storesTopics) ? ', such as new topics or consumer offsets,' : '';
  const check =
    safeguards.length > 0
      ? ` Before you admit clients, check the latest changes to ${sentenceList(safeguards)}.`
      : '';

  return [
    `Warning: fewer than half of the members of ${which} survive. The newest entries${examples} may be lost, and this cannot be detected.${check}`,
  ];
}

function droppedSentences({ group, dropped }: PlannedGroup): string[] {
  return dropped.map(
    ({ nodes, commands }) =>
      `${DATA_LOSS}another history of ${group}, with at least ${count(commands, 'command')}, is discarded on ${sentenceList(nodes)}.`,
  );
}
