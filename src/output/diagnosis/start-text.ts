/* Everything that a diagnosis says about starting the nodes. The decision is in policy/nodes/start. */
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { listOrCount } from '../../basics/counting.js';
import type { Step } from '../../policy/advice/steps/step.js';
import type { StepTexts } from './step-phrases.js';
import {
  nodesIn,
  strandedNodes,
  type StartDecision,
} from '../../policy/nodes/start/decide-start.js';
import type { Note } from '../../report-viewer/data/diagnosis-model.js';
import { note, warning } from '../notes.js';
import { count, firstOf, sentenceList, shortList } from '../words.js';
import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import { BACKUP_LACKS } from '../../policy/common/old-raft-state.js';
import { RECREATE_CONTAINER } from '../../policy/common/server-settings.js';

const SHOWN = 3;
const SHOWN_FAULTS = 5;
const ADOPT = 'MALACHI_ADOPT_ORPHANED_LOG_DIR';
const SWEEP = 'MALACHI_RETENTION_ORPHAN_SWEEP=report';
const SALVAGE_HINT =
  'plan with --salvage-raft, and keep --metadata if the snapshot is recent. Each log directory must be named log or malachi_log, as on a volume.';
const TOGETHER = 'together. Do not wait for one node to become ready before starting the next.';

const namesOf = (names: readonly string[]): string => shortList(names, SHOWN);

function startText(step: Step<'start'>): string {
  const { nodes, cause, keepStopped, keepRunning, unseen = [] } = step;
  const who = sentenceList(nodes);
  const verb =
    cause === 'not_known'
      ? 'If diagnose lists new steps, follow those instead. Otherwise start'
      : 'Start';
  const subject = keepStopped || keepRunning || unseen.length > 0 ? who : 'all nodes';
  const action = nodes.length === 1 ? `${verb} ${who}.` : `${verb} ${subject} ${TOGETHER}`;
  return [action, ...admissionSentences(step), ...startConditions(step)].join(' ');
}

/** For the nodes without Raft state that start together with their peers. */
function admissionSentences({ withoutRaftState, adopting }: Step<'start'>): string[] {
  if (!withoutRaftState) return [];
  return [
    `The other nodes then supply the Raft state of ${sentenceList(withoutRaftState)}.`,
    ...(adopting
      ? [`For this start only, set ${ADOPT}=true on ${sentenceList(adopting)}.`, RECREATE_CONTAINER]
      : []),
  ];
}

function rejoinText(step: Step<'rejoin'>): string {
  const { nodes, waitFor, keepRunning = [], adopting, reportOnlySweep } = step;
  const verb = waitFor.every((node) => keepRunning.includes(node))
    ? 'Start'
    : `Wait until ${sentenceList(waitFor)} ${waitFor.length === 1 ? 'is' : 'are'} ready. Then start`;
  const copying = 'It copies the Raft state from its peers.';
  if (!adopting) return `${verb} ${sentenceList(nodes)}. ${copying}`;

  const settings = reportOnlySweep ? `${ADOPT}=true and ${SWEEP}` : `${ADOPT}=true`;
  return `${verb} ${sentenceList(nodes)} once with ${settings}. ${copying} ${RECREATE_CONTAINER}`;
}

/** What applies to the first nodes that start. */
function startConditions(step: Step<'start'>): string[] {
  const { keepStopped, keepRunning, reportOnlySweep, assumesRaftState, assumesStopped } = step;
  return [
    ...(assumesStopped ? ['Do this only if no node is running, which could not be checked.'] : []),
    ...(keepStopped ? [`Keep ${sentenceList(keepStopped)} stopped.`] : []),
    ...(reportOnlySweep
      ? [
          `Set ${SWEEP} on each ${keepRunning ? 'stopped ' : ''}node until the cluster is verified, so that none deletes a segment.`,
          RECREATE_CONTAINER,
        ]
      : []),
    ...(assumesRaftState ? [assumption(assumesRaftState, step.nodes)] : []),
  ];
}

function assumption(unchecked: readonly string[], nodes: readonly string[]): string {
  const isAll = nodes.every((node) => unchecked.includes(node));
  const who = isAll
    ? 'every node has its'
    : `${namesOf(unchecked)} ${unchecked.length === 1 ? 'has its' : 'have their'}`;
  return [
    `This assumes that ${who} Raft state, which was not checked.`,
    isAll && nodes.length === 1
      ? `If the node has lost it, do not start the node: ${SALVAGE_HINT}`
      : 'A node that has lost it must start after the others are ready.',
    ...(isAll && nodes.length > 1 ? [`If all have lost it, start none: ${SALVAGE_HINT}`] : []),
  ].join(' ');
}

export const START_TEXT = {
  start: startText,
  rejoin: rejoinText,
  grant_access: ({ nodes }) =>
    `Run malachi as root or as the node's user (over SSH, use --sudo): the Raft directory of ${namesOf(nodes)} cannot be read, so it is not known whether a start is safe.`,
  back_up_raft: ({ nodes }) =>
    `Back up the Raft directory of ${namesOf(nodes)} before any start, because a start can delete entries. The backup contains password hashes.`,
  remove_stray_files: ({ nodes }) =>
    `Remove the "._" files that macOS added to the Raft directory of ${namesOf(nodes)}. The node cannot start beside them.`,
  restore_name: ({ nodes }) =>
    `Choose the node name: the volume was started under two names, and only ${namesOf(nodes)} has the metadata. Either keep the new name ` +
    `with --rename-node, or set the node name back to ${namesOf(nodes)} and move the state of the other name aside. Do not set ${ADOPT}.`,
  move_raft_aside: ({ nodes }) =>
    `Move the damaged Raft state of ${namesOf(nodes)} aside. If the node is running, stop it first.`,
  keep_stopped: (step) =>
    step.failedFirstBoot
      ? startBan(step)
      : `${startBan(step)} ${wayToRebuild(step)} offers a rebuild or a salvage if one is possible. If not, restore a backup. malachi dump can always read the records.`,
} satisfies Partial<StepTexts>;

/** Running nodes have the only intact metadata in memory, so it must be saved before they stop. */
function wayToRebuild({ cause, withoutRaftMajority }: Step<'keep_stopped'>): string {
  return cause === 'running' && withoutRaftMajority
    ? `Otherwise save the metadata with ${FETCH_COMMAND}, and back up every volume. Only then stop all nodes together. Without --running, diagnose then`
    : 'Otherwise back up every volume. Given the volumes of all nodes, stopped, diagnose';
}

/** Why no node may start. */
export function startBan(step: Step<'keep_stopped'>): string {
  const { nodes, withoutRaftMajority, failsBoot, notInRaftState, choices, cause } = step;
  const isSingle = nodes.length === 1;
  if (step.failedFirstBoot) return firstBootText(isSingle);
  if (notInRaftState)
    return (
      `Do not start ${isSingle ? 'the' : 'any'} node: the Raft state on the ${isSingle ? 'volume' : 'volumes'} does not list ${listOrCount(notInRaftState, 'segment')}, which a start would delete. ` +
      `Nodes boot from that state, not from the supplied metadata. If a newer backup of ra/ exists, restore it. ${BACKUP_LACKS}.`
    );
  const state = isSingle
    ? 'The node is not known to have'
    : 'No majority of the nodes is known to have';
  return [
    `Do not start or restart ${isSingle ? 'the' : 'any'} node, and do not set ${ADOPT}: ${isSingle ? 'it' : 'the cluster'} could lose its metadata and then delete every segment.`,
    ...(cause === 'running' ? ['Do not stop a running node either.'] : []),
    choices?.some(({ rebuildsRaft }) => !rebuildsRaft)
      ? 'A Raft group has conflicting logs.'
      : failsBoot && !withoutRaftMajority
        ? `The Raft groups of ${namesOf(failsBoot)} do not match the log directories.`
        : `${state} intact and current Raft state${withoutRaftMajority ? ` for ${groupsText(withoutRaftMajority)}` : ''}.`,
    'If a Raft directory is stored elsewhere, mount it or pass it with --ra-dir.',
  ].join(' ');
}

function firstBootText(isSingle: boolean): string {
  return [
    `Do not start ${isSingle ? 'the' : 'any'} node yet: the cluster appears to have failed its first boot.`,
    'No segment and no metadata entry was found, so there is nothing to rebuild.',
    'If the cluster has stored records, mount the correct volumes and diagnose again.',
    "Otherwise correct the error in the server's output, and move all Raft state aside as shown below.",
    `Then start ${isSingle ? 'the node.' : `all nodes ${TOGETHER}`}`,
    'The new cluster has only the configured accounts: create any other users, permissions and policies again.',
    'The moved directories contain password hashes.',
  ].join(' ');
}

function groupsText(groups: readonly string[]): string {
  return groups.length === 1 ? `group ${groups.join()}` : count(groups.length, 'group');
}

/** The end of the headline if the Raft state needs attention; `null` if it does not. */
export function raftVerdict({ start }: Diagnosis): string | null {
  if (!start) return null;
  if (start.order.kind === 'forbidden') return banOf(start);
  if ('later' in start.order)
    return `${count(start.order.later.length, 'node has', 'nodes have')} no usable Raft state`;
  return start.findings.length > 0 ? 'a Raft directory needs attention' : null;
}

function banOf({ nodes }: StartDecision): string {
  return `the ${nodes.length === 1 ? 'node' : 'nodes'} must not be started`;
}

/** Extends a headline about segments, because a forbidden start matters more than they do. */
export function startWarning(diagnosis: Diagnosis): string {
  const { start } = diagnosis;
  const warning = start?.order.kind === 'forbidden' ? banOf(start) : hazardClause(diagnosis);
  return warning === null ? '' : `, and ${warning}`;
}

/** The worst hazard as a clause; `null` if there is none. */
export function hazardClause({ hazards = [] }: Diagnosis): string | null {
  const [worst] = hazards;
  switch (worst?.kind) {
    case undefined:
      return null;
    case 'moved_log_directory':
      return 'a log directory is empty and may have lost records';
    case 'moved_log':
    case 'closed_lost_and_found':
      return 'records may have been moved out of an active segment';
    case 'swept_folder':
      return 'the server would delete other files';
    case 'full_volume':
      return `${count(hazards.length, 'volume is', 'volumes are')} full`;
  }
}

/** Notes on the Raft state, which apply whether or not the steps include a start. */
export function raftNotes({ start, rejoin }: Diagnosis): Note[] {
  if (!start) return [];
  const faults = start.findings.map(({ message }) => `Raft state: ${message}.`);
  const missing = nodesIn(start, 'missing');
  return [
    ...firstOf(
      faults,
      SHOWN_FAULTS,
      (rest) => `${count(rest, 'more Raft finding')}: see --json.`,
    ).map(note),
    ...(missing.length > 0 ? [note(`No Raft state was found for ${namesOf(missing)}.`)] : []),
    ...startWarnings(start, rejoin !== undefined).map(warning),
    ...ignoredStateRemarks(start).map(note),
  ];
}

/** @param isRejoin the other nodes are already ready. */
function startWarnings(start: StartDecision, isRejoin: boolean): string[] {
  const { order, suspects, offVolume = [], omittedGroups } = start;
  const stranded = strandedNodes(start);
  const warnings: string[] = [];
  if (suspects.length > 0)
    warnings.push(
      `The log directory is empty on ${namesOf(suspects)}. If the Raft state was lost too, no intact majority remains and no node may start. To check, diagnose with --ra-dir for each node.`,
    );
  if (stranded.length > 0)
    warnings.push(
      `The cluster is sharded, and a node without Raft state never rejoins its vnode groups. Only a plan with --rebuild-raft brings back ${namesOf(stranded)}.`,
    );
  if (order.kind === 'staged' && !isRejoin)
    warnings.push(
      `Starting ${namesOf(order.later)} before the other nodes are ready can erase the metadata. The nodes would then delete every segment.`,
    );
  if (offVolume.length > 0)
    warnings.push(
      `The Raft state of ${namesOf(offVolume)} is not on the ${offVolume.length === 1 ? 'volume' : 'volumes'}. This assumes that ${offVolume.length === 1 ? 'the node boots' : 'the nodes boot'} from the supplied Raft directories. If these are copies, do not start any node: copy each node's directory, such as ${suppliedDirectory(start, offVolume)}, into ra/ on its volume, and diagnose again.`,
    );
  warnings.push(...unwritableSentences(start));
  if (omittedGroups.length > 0)
    warnings.push(
      `Not checked: ${count(omittedGroups.length, 'Raft group')} without topics, such as the users. No node has their directories, so this is taken for a partial copy. If the real volumes lack them too, a start loses the users and their permissions.`,
    );
  return warnings;
}

function ignoredStateRemarks({ leftovers, newGroups }: StartDecision): string[] {
  const copies = leftovers.flatMap((one) => one.copies);
  const remarks: string[] = [];
  if (newGroups.length > 0)
    remarks.push(
      `Only some nodes have formed the empty Raft group ${namesOf(newGroups)}. This is normal during an upgrade.`,
    );
  if (copies.length > 0) remarks.push(`Ignored copies of Raft directories: ${namesOf(copies)}.`);
  return remarks;
}

const UNWRITABLE = {
  full: 'is full. Free space or inodes before you start a node there, for example with malachi quarantine prune.',
  read_only: 'is read-only. Check the disk, and mount it read-write before you start a node there.',
};

function unwritableSentences({ unwritable = [] }: StartDecision): string[] {
  return [...Map.groupBy(unwritable, ({ cause }) => cause)].map(
    ([cause, volumes]) =>
      `The volume of ${namesOf(volumes.map(({ node }) => node))} ${UNWRITABLE[cause]}`,
  );
}

function suppliedDirectory({ nodes }: StartDecision, [first]: readonly string[]): string {
  return nodes.find(({ node }) => node === first)?.directory ?? 'ra/NAME';
}

/** How to start a healthy cluster. Otherwise the steps say so. */
export function healthyStartSentences({
  summary,
  running,
  start,
  nodes,
  without,
  privileges,
}: Diagnosis): string[] {
  if (!summary.isHealthy || !start) return [];
  const unchecked = nodesIn(start, 'unchecked');
  const whose = unchecked.length === nodes.length ? '' : ` of ${namesOf(unchecked)}`;
  const doubt = unchecked.length > 0 ? [`The Raft state${whose} was not checked.`] : [];
  if (running.length > 0) return doubt;

  const only = without.length > 0 ? `only ${sentenceList(nodes)}` : null;
  const [isSingle, isSure] = [nodes.length === 1, unchecked.length === 0];
  const action = isSingle
    ? `If the node is stopped${isSure ? '' : ' and has that state'}, start ${only ?? 'it'}.`
    : `If the nodes are stopped${isSure ? '' : ' and have that state'}, start ${only ?? 'them'} ${TOGETHER}`;
  return [
    ...doubt,
    ...(privileges && !isSingle ? ['If any node runs, start no other node yet.'] : []),
    action,
    ...(isSure ? [] : ['If a node has lost its Raft state, see "malachi explain start".']),
  ];
}
