import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { InvalidInputError } from '../../errors.js';
import { isRemote } from '../../operations/cluster/cluster.js';
import { SETTLE_WEIGHTS } from '../../operations/settle/settle-exit.js';
import { PLANNING_FLAGS } from '../../operations/settle/planning-flags.js';
import { count } from '../../output/words.js';
import { hasOption } from '../../policy/commands/command-call.js';
import { listenerFor } from '../change-warnings.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import { confirmAndRun } from '../confirm-and-run.js';
import type { Context } from '../context.js';
import type { GuessedTargets } from '../../policy/advice/next/missing-nodes.js';
import { missingTargets } from '../missing-targets.js';
import { QUARANTINE_OPTIONS, applyOptions, describeBackup } from '../options/changing.js';
import { RUNNER_OPTIONS } from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { flagOption, mainOptions, textOption } from '../options/kinds.js';
import { OVERRUN_OPTIONS } from '../options/overrun.js';
import { completeResult, printProblems } from '../print-result.js';
import { startRun } from '../quarantine/start-run.js';
import { resolverOf } from '../resolver.js';
import { shortenedErrors } from '../../output/error-list.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import type { ExitCode } from '../../basics/weights.js';

const CHANGE_OPTIONS = applyOptions('change the copies');
const OPTIONS = {
  ...OVERRUN_OPTIONS,
  ...CHANGE_OPTIONS,
  ...mainOptions({ metadata: OVERRUN_OPTIONS.metadata, apply: CHANGE_OPTIONS.apply }),
  ...QUARANTINE_OPTIONS,
  ...HOST_OPTIONS,
  ...RUNNER_OPTIONS,
  plan: textOption(
    '--plan <file>',
    'settle a batch saved by malachi plan-overrun --json, on the given nodes only',
  ),
  all: flagOption('--all', 'settle all copies, ignoring --batch-size'),
  dropRot: flagOption(
    '--drop-rot',
    'also truncate corrupt bytes (rot) after the seal, and any records that follow them',
  ),
};
type Options = CommandOptions<typeof OPTIONS>;

export const settleCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'truncate overrun copies to their sealed length',
  description:
    'Backs up and truncates copies that are longer than their sealed length, and fences them against ' +
    'further writes (seal_at). The lengths come from the Raft state in the volumes, or from a snapshot ' +
    '(--metadata). Stop the nodes whose copies will change. This is a dry run unless --apply is given.',
  takesTargets: true,
  reachesHosts: true,
  options: OPTIONS,
  notes: [
    'The peers of the stopped nodes can keep running. Use malachi restore to undo. ' +
      'On a remote host, a relative --quarantine starts beside the log directory.',
  ],
  examples: [
    '$ malachi settle n{1,2,3}:/var/lib/malachi    # dry run',
    '$ malachi settle n{1,2,3}:/var/lib/malachi --apply',
    "$ malachi settle … --apply --no-wrap --after 'events-r0-s1/malachi@n3'",
    '$ malachi settle /mnt/nodes --metadata topics.json --all --apply',
    '$ malachi settle --plan batch.json --node malachi@n1=/mnt/n1 --apply',
  ],
  exitCodes: {
    0: 'no listed segment is overrun on the given nodes, apart from blank space on running peers',
    1: 'short or corrupt copies, orphaned fences, fenced followers, interrupted changes, copies still to settle, skipped overruns, copies for which a Raft minority has no seal, or no copy could be compared',
    2: 'invalid input',
    3: 'I/O or system error, or a host could not be reached',
    4: 'refused: a file is open, the log directory is locked, the batch or metadata is stale, or a majority has records beyond a seal',
  },
  run: runSettle,
};

async function runSettle(context: Context, options: Options): Promise<ExitCode> {
  checkArguments(context, options);

  const { settleLocalOrRemote } = await import('../../operations/hosts/overruns.js');
  const { changingCopies, renderSettling } = await import('../../output/pages/settle.js');
  const { suggestingSnapshot } = await import('../suggest-snapshot.js');

  const currentRun = startRun(context, options.cluster, {
    nodes: options.nodes,
    paths: options.inventories,
    metadata: [...options.metadata, ...(options.plan === null ? [] : [options.plan])],
  });
  const planLimit = hasOption(context.call, '--batch-size') ? options.batchSize : undefined;
  const request = {
    plan: options.plan,
    all: options.all,
    dropRot: options.dropRot,
    quarantine: options.quarantine,
    planLimit,
    run: currentRun,
    inputs: options,
    assumeStopped: options.assumeStopped,
  };

  let peers: GuessedTargets | undefined;
  const { end, exitCode } = await confirmAndRun(context, options, {
    currentRun,
    run: async (apply, preview) => {
      const settling = settleLocalOrRemote(
        resolverOf(context, options),
        options.cluster,
        { ...request, apply, preview },
        // Text output has these warnings in its result.
        { ...listenerFor(context, options), warn: options.json ? options.warn : undefined },
      );
      const result = await suggestingSnapshot(context.disk, options.cluster, settling);
      peers = await missingTargets(context, options.cluster, result);
      return completeResult(result, SETTLE_WEIGHTS, (_, view) =>
        renderSettling(result, {
          ...view,
          peers,
          remoteNodes: options.cluster.hosts,
          lacksMetadata: lacksMetadata(context, options),
        }),
      );
    },
    changes: (result) => changingCopies(result).length,
    question: (copies) =>
      `${ONLY_STOPPED_NODES}\nSettle ${count(copies, 'copy', 'copies')} (${describeBackup(options)})?`,
    errorsBesideText: ({ errors, results }) => [
      ...shortenedErrors(errors),
      ...shortenedErrors(results.flatMap(({ error }) => error ?? [])),
    ],
    peers: () => peers,
  });

  // Text output has already printed the errors of single copies.
  if (end && options.json) {
    const copyErrors = end.results.flatMap(({ error }) => error ?? []);
    printProblems(context, copyErrors);
  }
  return exitCode;
}

function lacksMetadata({ disk }: Context, { cluster }: Options): boolean {
  if (cluster.metadata.length > 0 || isRemote(cluster)) return false;
  return findRaftDirectories(disk, cluster.nodes).length === 0;
}

function checkArguments({ call }: Context, options: Options): void {
  if (options.nodes.length === 0) {
    throw new InvalidInputError(
      'missing target: give the volumes to settle, as in "malachi settle /var/lib/malachi"',
    );
  }

  const [planningOption] = inputsOf(call, Object.values(PLANNING_FLAGS));
  if (planningOption && options.plan !== null) {
    throw new InvalidInputError(
      `${planningOption.flag}: cannot be combined with --plan, which already defines the batch`,
    );
  }
}
