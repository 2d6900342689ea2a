import { join } from 'node:path';
import { callWords, hostOf, metadataCall, optionsOf, isPipePath } from '../common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { notKnownOf, offsetsToDigest } from '../findings/segments/not-known.js';
import { DEFAULT_RANGE_RULE, exactWords } from '../model/held-range.js';
import { UNKNOWN_ROOT, fileWord, piecesDirectory } from '../digests/piece-calls.js';
import { joined, without } from '../common/offset-ranges.js';
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { keepCommands } from './keeping.js';
import { byHost, keepingOn, withNodesWritten, type StepInputs } from './step-inputs.js';
import { copiesWhere, type Step, type StepList } from './step.js';

/*
 * Steps that bring in what a diagnosis lacks: the metadata, and what other hosts hold.
 */

/** The file that metadata is taken into: the one that was given, if it can be written anew. */
function metadataFile({ metadata, outside }: StepInputs): string {
  const [file, ...others] = metadata;
  return file === undefined || others.length > 0 || isPipePath(file)
    ? join(outside, 'metadata.json')
    : file;
}

/** Takes the metadata from any node that runs: all know the same. */
export function takingMetadata(plan: StepInputs): string[][] {
  return [callWords(metadataCall([...plan.running, ...plan.nodes.keys()], [metadataFile(plan)]))];
}

/** Asks for metadata that lists some segments, and offers the way on for those that were deleted. */
export function addListing(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  isOutdated: boolean,
  plan: StepInputs,
): void {
  const copies = copiesWhere(segments, ({ status }) => status !== 'missing');
  // One that has expired holds up nothing: it is kept, and its node deletes it.
  const blockers = copies.filter(({ segment }) => plan.unlisted.get(segment) !== 'older');
  const choices = [...byHost(blockers, plan)].map(([host, group]) => ({
    when: 'Only if new metadata does not list them either, for they were deleted on purpose',
    host,
    commands: keepCommands(group, { ...keepingOn(host, plan), run: `${plan.run}.unlisted` }, [
      'mv',
    ]),
  }));
  const step = { commands: takingMetadata(plan), choices };
  if (isOutdated) steps.addFor('retake', copies, { ...step, cause: 'outdated' });
  else steps.addFor('metadata', copies, step);
}

/** Asks for an inventory of each node that was not given. */
export function addAbsent(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const byNode = groupBy(
    copiesWhere(segments, ({ status }) => status === null),
    ({ copy }) => copy.node,
  );
  for (const node of plan.absent) {
    const roots = new Map([[node, likelyRoot(node, plan)]]);
    const names = byNode.get(node)?.map(({ segment }) => segment) ?? [];
    steps.add('look', {
      ...takingInventory(roots, inventoryFile(node, plan), plan),
      segments: names,
    });
  }
}

/** More are asked about in the next round. */
const MOST_QUESTIONS = 100;

/** The plan with inventories that answer what the given ones leave open; `null` where the repairs will, or no inventory can. */
export function withFinerRule(
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): StepInputs | null {
  const { rangeRecords, exact = [] } = plan.rule;
  // Repairs change no stray copy; and where whole copies are asked for, they had their turn.
  const doubts = segments
    .filter(({ copies }) => plan.wholeCopies || copies.some(({ state }) => state === 'stray'))
    .flatMap((diagnosis) => notKnownOf(diagnosis.segment, diagnosis));
  const questions = offsetsToDigest(doubts).filter(
    (stretch) =>
      without(stretch, joined(exact.filter(({ segment }) => segment === stretch.segment))).length >
      0,
  );
  if (rangeRecords === 1 || questions.length === 0) return null;
  return {
    ...plan,
    rule: { ...plan.rule, exact: [...exact, ...questions.slice(0, MOST_QUESTIONS)] },
  };
}

/** Has the given inventories taken anew. */
export function addInventories(steps: StepList, plan: StepInputs): void {
  for (const [file, nodes] of groupBy([...plan.nodes], ([, { inventory }]) => inventory)) {
    if (file === null) continue;
    const roots = new Map(nodes.map(([node, { root }]) => [node, root ?? UNKNOWN_ROOT]));
    steps.add('inventory', takingInventory(roots, file, plan));
  }
}

function takingInventory(
  roots: ReadonlyMap<string, string>,
  to: string,
  plan: StepInputs,
): Partial<Step> {
  const [[host, root] = ['', null]] = roots;
  const { rangeRecords, exact } = plan.rule;
  const from = join(piecesDirectory(root), `${fileWord(host)}.json`);
  const options = [
    { flag: '--records' },
    ...optionsOf(
      '--node',
      [...roots].map((pair) => pair.join('=')),
    ),
    ...optionsOf(
      '--range-records',
      rangeRecords === DEFAULT_RANGE_RULE.rangeRecords ? [] : [`${rangeRecords}`],
    ),
    ...optionsOf('--exact', exactWords(exact)),
    ...plan.inputs.filter(({ flag }) => flag === '--ignore-format'),
    { flag: '--out', value: from },
  ];
  return {
    host,
    nodes: [...roots.keys()],
    commands: [callWords({ name: 'inventory', options })],
    fetch: { from, to },
  };
}

function inventoryFile(node: string, { outside }: StepInputs): string {
  return join(outside, `${fileWord(node)}.json`);
}

/** Hosts are mostly set up alike: where a given node has its log root, with the other's name for its own. */
function likelyRoot(node: string, { nodes }: StepInputs): string {
  for (const [model, { root }] of nodes) {
    const names = new Map([
      [hostOf(model), hostOf(node)],
      [model, node],
    ]);
    if (root !== null)
      return root
        .split('/')
        .map((name) => names.get(name) ?? name)
        .join('/');
  }
  return UNKNOWN_ROOT;
}

/** The next diagnosis, with all that the steps so far have brought in. */
export function diagnosing(
  steps: StepList,
  flags: readonly string[],
  plan: StepInputs,
): Partial<Step> {
  const file = metadataFile(plan);
  // Old and new metadata together would contradict each other.
  const isReplaced = steps.has('metadata', 'retake') && plan.metadata.join() !== file;
  const inputs = isReplaced
    ? [
        ...plan.inputs.filter(({ flag }) => flag !== '--metadata'),
        ...optionsOf('--metadata', [file]),
      ]
    : plan.inputs;
  const absentNodes = steps.has('look') ? plan.absent : [];
  const commandsWithout = (lostNodes: readonly string[]): string[][] => {
    const files = absentNodes
      .filter((node) => !lostNodes.includes(node))
      .map((node) => inventoryFile(node, plan));
    const options = [
      ...(files.length > 0 ? withNodesWritten(inputs) : inputs),
      ...optionsOf('--inventory', files),
      ...optionsOf('--without', [...plan.without, ...lostNodes]),
      ...(plan.backfill ? [{ flag: '--backfill' }] : []),
      ...flags.map((flag) => ({ flag })),
    ];
    return [callWords({ name: 'diagnose', options })];
  };
  const choices = absentNodes.map((node) => {
    return {
      when: `Instead, if the disk of ${node} is lost for good`,
      host: null,
      commands: commandsWithout([node]),
    };
  });
  // That this host's node runs says nothing of the others.
  if (absentNodes.length > 0 && plan.running.length > 0 && !steps.has('stop')) {
    const commands = commandsWithout([]).map((words) => [...words, '--running']);
    choices.unshift({ when: 'Instead, if all nodes run', host: null, commands });
  }
  return { commands: commandsWithout([]), ...(choices.length > 0 && { choices }) };
}
