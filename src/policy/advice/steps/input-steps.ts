import { join } from 'node:path';
import { listOrCount, sentenceList } from '../../../basics/counting.js';
import { hasLogFile } from '../../segment/assess/copy-state.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import {
  type Command,
  metadataCall,
  optionsOf,
  isPipePath,
  withOptions,
  type CommandCall,
  type GivenOption,
} from '../../commands/command-call.js';
import { diagnoseCall } from '../../commands/diagnose-call.js';
import { mergeRanges, subtractFromRange } from '../../../basics/offset-ranges.js';
import {
  UNKNOWN_ROOT,
  safeNodeName,
  stagingDirectoryOf,
} from '../../segment/digests/export-commands.js';
import { notKnownOf, offsetsToDigest } from '../../segment/findings/segments.js';
import { DEFAULT_RANGE_RULE, exactArguments } from '../../segment/model/digested-range.js';
import { likelyRoot } from '../../volumes/other-volumes.js';
import { nodesIn } from '../../nodes/start/decide-start.js';
import { usesVnodes } from '../../nodes/start/offer-rebuild.js';
import { backupCommands } from './backup-steps.js';
import { copyAsideCommands } from './backups.js';
import { segmentsOf } from '../../metadata/batch-findings.js';
import { allFitDeletions, manualCopySignOf, mayShowDeletions } from './outdated-metadata.js';
import { byHost, backupLocationOn, withExplicitNodes, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import { does, type Choice, type Draft, type Step } from './step.js';
import { copiesWhere, type TargetCopy } from './target-copies.js';
import { mayBeServing } from '../../nodes/rejoin/situation.js';
import { RECREATE_CONTAINER } from '../../common/server-settings.js';
import { nodeValue } from '../../commands/node-value.js';

/* Steps that collect missing inputs: the metadata and the inventories of other hosts. */

/** Where to save fetched metadata: the supplied file, unless it is a pipe or one of several. */
function metadataFile({ metadata, outside, usesRaftState }: StepInputs): string {
  const [file, ...others] = metadata;
  return file === undefined || usesRaftState || others.length > 0 || isPipePath(file)
    ? join(outside, 'metadata.json')
    : file;
}

/** The command that fetches the metadata from a running node. There is none if the nodes are stopped and must not start. */
export function fetchMetadataCommands(inputs: StepInputs): Command[] {
  // Volumes without Raft state may be copies of a running cluster.
  if (inputs.isBanned && inputs.usesRaftState && inputs.running.length === 0) return [];
  return [metadataCall([...inputs.running, ...inputs.nodes.keys()], [metadataFile(inputs)])];
}

/**
 * Adds the step that switches to the nodes' own Raft state, or saves that state as a file: with
 * inventories, every host needs one.
 */
export function addRaftMetadataStep(steps: StepList, inputs: StepInputs): void {
  if (inputs.prefersOwnState) {
    const { cluster } = inputs.inputOptions.find(({ flag }) => flag === '--metadata') ?? {};
    steps.add({ action: 'omit_metadata', ...(cluster && { clusterFile: cluster }) });
    return;
  }
  const { hasAgents, usesRaftState, absent, running, metadata } = inputs;
  if (hasAgents || !usesRaftState || absent.length === 0 || running.length > 0) return;
  const options = [
    ...optionsOf('--ra-dir', metadata),
    { flag: '--out', value: metadataFile(inputs) },
  ];
  steps.add({ action: 'save_metadata', nodes: absent, commands: [{ name: 'metadata', options }] });
}

const DELETED_ON_PURPOSE =
  'Only if the segments were deleted on purpose and refreshed metadata still does not list them';

function manualCopyCondition(copies: readonly TargetCopy[]): string {
  const segments = segmentsOf(copies);
  const names = listOrCount(segments, 'unlisted segment');
  return `If ${names} ${segments.length === 1 ? 'is a manual copy or was' : 'are manual copies or were'} deleted on purpose, move the files out of the log directory`;
}

function expiryCondition(copies: readonly TargetCopy[]): string {
  const names = listOrCount(segmentsOf(copies), 'unlisted segment');
  return `Only if ra/ is current and not from a backup, accept its deletion of ${names}`;
}

/** Requests fresh metadata for unlisted segments, with a choice to move deleted ones aside. */
export function addUnlistedSegmentStep(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  isOutdated: boolean,
  inputs: StepInputs,
): void {
  const copies = copiesWhere(segments, ({ status }) => status !== 'missing');
  // An expired segment does not block recovery: it is backed up, and its node deletes it.
  const blockers = copies.filter(({ segment }) => inputs.unlisted.get(segment) !== 'older');
  // A serving cluster soon outdates a snapshot, so its unlisted segments may be in use.
  const serving = mayBeServing(inputs.situation) && !inputs.usesRaftState ? inputs.running : [];
  const movable = (mayShowDeletions(inputs) ? blockers : []).filter(
    ({ segment, copy }) => !inputs.opened.has(segment) && !serving.includes(copy.node),
  );
  const manualCopySign = movable.length > 0 ? manualCopySignOf(inputs) : null;
  const mayHaveExpired = allFitDeletions(segmentsOf(movable), inputs);
  const conditionOf = (group: readonly TargetCopy[]) => {
    if (manualCopySign) return { when: manualCopyCondition(group), manualCopySign };
    if (mayHaveExpired) return { when: expiryCondition(group), trustsDeletion: true as const };
    return { when: DELETED_ON_PURPOSE };
  };
  const choices = [...byHost(movable, inputs)].map(([host, group]): Choice => ({
    ...conditionOf(group),
    loss: 'possible',
    host,
    commands: copyAsideCommands(
      group,
      { ...backupLocationOn(host, inputs), run: `${inputs.run}.unlisted` },
      'move',
    ),
  }));
  const mayLackVnode =
    inputs.usesRaftState && blockers.length > 0 && usesVnodes(inputs.raftRemains.directories);
  // The nodes would return the metadata that was just read from their volumes, and their sweep does not wait.
  // A vnode group can be missing from the volumes, so only a running node can confirm that no group lists the segment.
  const isFetchUseless = inputs.usesRaftOfVolumes === true && !mayLackVnode;
  const step =
    manualCopySign && isFetchUseless
      ? { commands: [], choices, manualCopySign }
      : { commands: fetchMetadataCommands(inputs), choices };
  if (isOutdated) steps.addFor(copies, { action: 'refresh_metadata', ...step, cause: 'outdated' });
  else
    steps.addFor(copies, {
      action: 'fetch_metadata',
      ...step,
      ...(mayLackVnode && { mayLackVnode }),
    });
}

/**
 * The last resort if only a running node can supply the metadata. A start can discard records only
 * from copies that differ or are corrupt. The next diagnosis finds their backups and restores them.
 */
export function startForMetadataChoices(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): Choice[] {
  const condition = 'you cannot get current metadata while the nodes are stopped';
  const backups = [...byHost(copiesWhere(segments, hasLogFile), inputs)].map(([host, copies]) => ({
    when: `If ${condition}, first back up the unverified copies`,
    host,
    commands: backupCommands(copies, host, inputs),
  }));
  const { order } = inputs.start;
  const nodes =
    'first' in order
      ? `only ${sentenceList(order.first)} together`
      : inputs.nodes.size + inputs.absent.length === 1
        ? 'the node'
        : 'all nodes together';
  const warning =
    nodesIn(inputs.start, 'unchecked').length > 0
      ? 'The Raft state was not checked. If it is missing, a start can delete every segment: if in doubt, back up all log directories first. '
      : '';
  const afterBackup = backups.length > 0 ? ', and after the backup' : '';
  // Repeat the condition: this choice is printed as a separate paragraph, and an operator who
  // reads only that paragraph would otherwise start the nodes.
  const when =
    `${warning}Only if ${condition}${afterBackup}, block all producers and start ${nodes} with MALACHI_RETENTION_ORPHAN_SWEEP=report. ${RECREATE_CONTAINER} ` +
    'Before you allow producers, fetch the metadata, stop the nodes again and repeat the diagnosis';
  return [...backups, { when, host: null, commands: fetchMetadataCommands(inputs) }];
}

/** Requests an inventory from each node that was not supplied. */
export function addAbsentNodeSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  if (inputs.hasAgents) {
    if (inputs.absent.length > 0) steps.add({ action: 'add_nodes', nodes: inputs.absent });
    return;
  }
  const byNode = Map.groupBy(
    copiesWhere(segments, ({ status }) => status === null),
    ({ copy }) => copy.node,
  );
  // Inventories cannot be combined with the Raft state.
  if (inputs.usesRaftState && inputs.absent.length > 0 && !steps.has('metadata', 'retake'))
    steps.add({ action: 'fetch_metadata', commands: fetchMetadataCommands(inputs) });
  for (const node of inputs.absent) {
    const roots = new Map([[node, guessedRoot(node, inputs)]]);
    const names = byNode.get(node)?.map(({ segment }) => segment) ?? [];
    steps.add({
      action: 'first_inventory',
      ...inventoryStep(roots, inventoryFile(node, inputs), inputs),
      segments: names,
    });
  }
}

/** The limit on new --exact ranges. The next diagnosis requests the rest. */
const MAX_EXACT_RANGES = 100;

/**
 * Adds --exact ranges for the offsets that the inventories could not compare. Returns `null` if the
 * repairs will verify those offsets or a finer inventory would not help.
 */
export function withFinerRule(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): StepInputs | null {
  const { rangeRecords, exact = [] } = inputs.rule;
  // Repair never changes a stray copy, and --whole-copies means that repair was already tried.
  const unverified = segments
    .filter(({ copies }) => inputs.wholeCopies || copies.some(({ state }) => state === 'stray'))
    .flatMap((diagnosis) => notKnownOf(diagnosis.segment, diagnosis));
  const questions = offsetsToDigest(unverified).filter(
    (range) =>
      subtractFromRange(
        range,
        mergeRanges(exact.filter(({ segment }) => segment === range.segment)),
      ).length > 0,
  );
  if (rangeRecords === 1 || questions.length === 0) return null;
  return {
    ...inputs,
    rule: { ...inputs.rule, exact: [...exact, ...questions.slice(0, MAX_EXACT_RANGES)] },
  };
}

/** Adds a step to refresh each supplied inventory. */
export function addInventories(steps: StepList, inputs: StepInputs): void {
  for (const [file, nodes] of Map.groupBy([...inputs.nodes], ([, { inventory }]) => inventory)) {
    if (file === null || inputs.hasAgents) continue;
    const roots = new Map(nodes.map(([node, { root }]) => [node, root ?? UNKNOWN_ROOT]));
    steps.add({ action: 'inventory', ...inventoryStep(roots, file, inputs) });
  }
}

function inventoryStep(
  roots: ReadonlyMap<string, string>,
  to: string,
  inputs: StepInputs,
): Omit<Draft<'inventory'>, 'action'> {
  const [[host, root] = ['', null]] = roots;
  const { rangeRecords, exact } = inputs.rule;
  const from = join(stagingDirectoryOf(root), `${safeNodeName(host)}.json`);
  const options = [
    { flag: '--records' },
    ...optionsOf(
      '--node',
      [...roots].map(([node, path]) => nodeValue({ node, root: path })),
    ),
    ...optionsOf(
      '--range-records',
      rangeRecords === DEFAULT_RANGE_RULE.rangeRecords ? [] : [`${rangeRecords}`],
    ),
    ...optionsOf('--exact', exactArguments(exact)),
    ...inputs.inputOptions.filter(({ flag }) => flag === '--ignore-format'),
    { flag: '--out', value: from },
  ];
  return {
    host,
    nodes: [...roots.keys()],
    commands: [{ name: 'inventory', options }],
    fetch: { from, to },
  };
}

function inventoryFile(node: string, { outside }: StepInputs): string {
  return join(outside, `${safeNodeName(node)}.json`);
}

function guessedRoot(node: string, { nodes }: StepInputs): string {
  for (const [model, { root }] of nodes)
    if (root !== null) return likelyRoot(node, { node: model, root });
  return UNKNOWN_ROOT;
}

/** Builds the next `diagnose` command, including the inputs collected by earlier steps. */
export function diagnoseStep(
  steps: StepList,
  flags: readonly string[],
  inputs: StepInputs,
): Pick<Step, 'commands' | 'choices'> {
  const file = metadataFile(inputs);
  // Old and new metadata together would contradict each other.
  const inputsWith = (inventories: readonly string[]): readonly GivenOption[] => {
    const isFetched = steps.all.some(({ kind, action, commands }) =>
      action === 'save_metadata'
        ? inventories.length > 0
        : (kind === 'metadata' || kind === 'retake') && commands.length > 0,
    );
    const others = inputs.inputOptions.filter(({ flag }) => flag !== '--metadata');
    if (steps.all.some(does('omit_metadata')))
      return others.filter(({ flag }) => flag !== '--ra-dir');
    if (!isFetched || inputs.metadata.join() === file) return inputs.inputOptions;
    return [...others, ...optionsOf('--metadata', [file])];
  };
  const absentNodes = steps.has('look') ? inputs.absent : [];
  const commandsWithout = (lostNodes: readonly string[]): CommandCall[] => {
    const files = absentNodes
      .filter((node) => !lostNodes.includes(node) && !inputs.hasAgents)
      .map((node) => inventoryFile(node, inputs));
    // A target without a node is one whose host failed. It is dropped once no node is missing.
    const inputOptions = inputsWith(files).filter(
      ({ target, value }) =>
        !target || value !== undefined || lostNodes.length < Math.max(1, absentNodes.length),
    );
    const options = [
      ...(files.length > 0 ? withExplicitNodes(inputOptions) : inputOptions),
      ...optionsOf('--inventory', files),
    ];
    const without = [...inputs.without, ...lostNodes];
    const additions = flags.map((flag) => ({ flag }));
    return [diagnoseCall({ options, without, backfill: inputs.backfill }, additions)];
  };
  // A host that needs an upgrade has not lost its disk. Its node's name may be unknown until then.
  const mayBeLost = inputs.hasOutdatedAgent ? [] : absentNodes;
  const choices = mayBeLost.map((node): Choice => ({
    when: `Only if the disk of ${node} is permanently lost, go on without it`,
    loss: 'possible',
    host: null,
    commands: commandsWithout([node]),
  }));
  // A running local node does not imply that the other nodes are running.
  if (
    absentNodes.length > 0 &&
    inputs.running.length > 0 &&
    !steps.all.some(does('stop', 'reach_hosts'))
  ) {
    const commands = commandsWithout([]).map((call) => withOptions(call, [{ flag: '--running' }]));
    choices.unshift({ when: 'Instead, if all nodes are running', host: null, commands });
  }
  return { commands: commandsWithout([]), ...(choices.length > 0 && { choices }) };
}
