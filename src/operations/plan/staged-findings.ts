/* Translates the findings about staged copies back to the cluster. */
import type { Examination } from '../diagnose/examine.js';
import type { StagedCluster } from './stage-segments.js';
import type { RepairPreview } from '../../policy/segment/assess/repair-preview.js';
import { commandArgv, isCall, type Command } from '../../policy/commands/command-call.js';
import type { Step } from '../../policy/advice/steps/step.js';
import type { Staging } from './staging.js';

/** Replaces the assessments that were made from digests with those made from the bytes. */
export function refine(examination: Examination, staged: StagedCluster): Examination {
  const { staging, batches, effects, donors } = staged;
  const { cluster, review } = examination;
  const unhealthy = new Map(examination.unhealthy.map((facts) => [facts.segment, facts]));
  const repairPreviews = new Map(cluster.repairPreviews);
  const staleness = new Map(review.staleness);
  // A copy that is not a plain directory is staged as a symlink, so its real fault would be hidden.
  const isFaithful = (segment: string): boolean =>
    (cluster.isRemote || donors.has(segment)) &&
    staging.nodes.every(({ copies }) => (copies.get(segment)?.access ?? 'writable') === 'writable');
  for (const { first } of batches) {
    const exact = first.examination;
    for (const [segment, doubt] of exact.review.staleness) staleness.set(segment, doubt);
    for (const facts of exact.unhealthy.filter(({ segment }) => isFaithful(segment))) {
      const preview = exact.cluster.repairPreviews.get(facts.segment);
      unhealthy.set(facts.segment, facts);
      if (preview) repairPreviews.set(facts.segment, withHostPaths(preview, staging));
    }
    for (const [segment, { lost, unsure, endBeforeCommit }] of exact.cluster.repairPreviews) {
      const preview = repairPreviews.get(segment);
      if (preview && donors.has(segment))
        repairPreviews.set(segment, { ...preview, lost, unsure, endBeforeCommit });
    }
  }
  // The bytes have shown that these copies agree.
  for (const segment of staged.completed) {
    const preview = repairPreviews.get(segment);
    if (preview) repairPreviews.set(segment, { ...preview, unsure: [], notKnown: [] });
  }
  const donorPaths = new Set(
    [...donors.values()]
      .flat()
      .flatMap(({ name, files }) => [name, ...files.map(({ path }) => path)]),
  );
  const donorProblems = batches.flatMap(({ first }) =>
    first.examination.cluster.problems.filter(({ path }) => donorPaths.has(path)),
  );
  return {
    ...examination,
    problems: [...examination.problems, ...effects.problems, ...donorProblems],
    cluster: { ...cluster, repairPreviews },
    review: { ...review, staleness },
    unhealthy: [...unhealthy.values()],
  };
}

function withHostPaths(preview: RepairPreview, staging: Staging): RepairPreview {
  const translate = (text: string | null) => text && staging.withHostPaths(text);
  const copies = [...preview.copies].map(([node, copy]) => {
    const paths = { directory: translate(copy.directory), reason: translate(copy.reason) };
    return [node, { ...copy, ...paths }] as const;
  });
  return { ...preview, copies: new Map(copies) };
}

/** The decisions that remain after the staged repairs. Their commands show the records on the hosts. */
export function openSteps({ staging, batches }: StagedCluster): Step[] {
  const onHost = (command: Command): Command[] => {
    if (!isCall(command, 'dump', 'salvage')) return [];
    const { operands = [] } = command;
    const owner = staging.nodes.find(({ root }) => operands[0]?.startsWith(`${root}/`));
    const call = { ...command, operands: operands.map((path) => staging.withHostPaths(path)) };
    return owner ? [owner.listing.host.commandLine(commandArgv(call))] : [];
  };
  return batches.flatMap(({ last: { diagnosis, examination } }) =>
    diagnosis.steps
      .filter(({ kind }) => kind === 'decide' || kind === 'fill')
      .filter(({ segments }) => !segments.every((name) => examination.review.staleness.has(name)))
      .map((step) => ({ ...step, commands: step.commands.flatMap(onHost) })),
  );
}
