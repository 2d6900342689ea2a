/* `restore` without a plan: undoes entries, quarantines, or the runs that some volumes have backups of. */
import { resolve } from 'node:path';
import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import { containsPath } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import { atRealRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import type { Preview } from '../../engine/commit/preview.js';
import { findNewerRuns } from '../../engine/quarantine/newer-runs.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { NO_BACKUP } from '../../engine/quarantine/removal-backups.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RunRecord, RunSources } from '../../engine/quarantine/run-record.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import { remoteTargetOf } from '../../operations/cluster/remote-target.js';
import type { HostQuarantines } from '../../operations/hosts/quarantine-hosts.js';
import { diagnosisAfterRestore } from '../../operations/restore/next-diagnosis.js';
import { putBackAfterRestore, type KeptCopy } from '../../operations/restore/put-back-inputs.js';
import { restoreEntries, type RestoreResult } from '../../operations/restore/restore-entries.js';
import { removalPrompt, warnOfUnkeptRecords } from '../../output/pages/removed-records.js';
import { removalsOf, renderRestoration } from '../../output/pages/restore.js';
import type { OrderConflict } from '../../policy/undo/run-order.js';
import {
  withoutOptions,
  type CommandCall,
  renderCommand,
} from '../../policy/commands/command-call.js';
import { confirmAndRun } from '../confirm-and-run.js';
import type { Context } from '../context.js';
import type { ApplyOptions } from '../options/changing.js';
import { hasRemotePath, requirePaths, type PlaceOptions } from '../places.js';
import { completeResult } from '../print-result.js';
import { hostQuarantines } from './host-quarantines.js';
import { newerRunProblem } from './newer-run-advice.js';
import { restoreScope, type RestoreScope } from './restore-scope.js';
import { startRun } from './start-run.js';
import { RESTORE_WEIGHTS } from '../../operations/restore/restore-exit.js';
import type { ExitCode } from '../../basics/weights.js';

interface RestoreOptions extends ApplyOptions, PlaceOptions {
  readonly nodes: readonly NodeRoot[];
  readonly runs: readonly string[];
  readonly planQuarantine: string;
  readonly ignoreFormat: boolean;
  readonly discardRecoverable: boolean;
}

interface Undo {
  readonly scope: RestoreScope;
  readonly operands: readonly string[];
  readonly record: RunRecord;
}

export async function restoreBackups(
  context: Context,
  options: RestoreOptions,
  operands: readonly string[],
): Promise<ExitCode> {
  requirePaths('restore', operands, options.nodes);
  const scope = restoreScope(context, options, operands);
  if (scope.kind === 'volumes' && options.runs.length === 0) {
    throw new InvalidInputError(
      'restore: expected a plan or --run ID for these nodes (see malachi quarantine list)',
    );
  }

  const { record } = startRun(context, options.cluster, { nodes: options.nodes });
  const undo = { scope, operands, record };
  let lacksPeers = false;
  const { end: result, exitCode } = await confirmAndRun(context, options, {
    run: async (apply, preview) => {
      const { restored, undone } = await restore(context, options, undo, { apply, preview });
      const { putBack, diagnosis } = nextCommands(context, options, undo, restored, undone);
      lacksPeers = putBack.lacksPeers;
      return completeResult(
        restored,
        RESTORE_WEIGHTS,
        (one, view) =>
          renderRestoration(
            one,
            { ...view, call: typedCall(context, options) },
            { putBack: putBack.advice, diagnosis: diagnosis() },
          ),
        (one) => ({ ...one, putBack: putBack.advice?.commands.map(renderCommand) }),
      );
    },
    // A predicted failure must not skip the prompt, because the backup may succeed.
    changes: (one) =>
      one.results.filter(({ files }) => files.length > 0).length + Number(lacksBackup(one)),
    question: (_, preview) => `${ONLY_STOPPED_NODES}\n${questionAbout(preview)}`,
  });
  if (!result) return exitCode;

  if (options.json) warnOfUnkeptRecords(context.output.warn, removalsOf(result), result.applied);
  if (lacksPeers) {
    context.output.note(
      'The command that puts the records back lacks some nodes of the undone run. If it reports stale ' +
        'metadata, add those nodes. For other hosts, pass its --donor to malachi diagnose --plan-out.',
    );
  }
  if (scope.kind === 'entries' && isBesideDefaultCluster(context, options, result)) {
    context.output.note(
      'This undo applies to the volumes that the backups came from, and not to those of ' +
        'MALACHI_CLUSTER. To restore those instead, pass the file with --cluster.',
    );
  }
  for (const entry of result.unfinished) {
    context.output.note(
      `${entry} was not restored: it has no manifest.json. Either a run was interrupted before ` +
        'it changed the copy, or the manifest was lost. Keep the entry until you have verified ' +
        'that the copy is intact.',
    );
  }
  return exitCode;
}

function lacksBackup({ errors }: RestoreResult): boolean {
  return errors.some(({ code }) => code === NO_BACKUP);
}

function questionAbout(preview: RestoreResult): string {
  return lacksBackup(preview)
    ? 'The undo removes records, and their backup will probably fail. Try it, and undo if it succeeds?'
    : `${removalPrompt(removalsOf(preview))}Restore these backups?`;
}

/** An entry that was undone, with the inputs of the run that made it. */
type UndoneEntry = KeptCopy & Restoration;

async function restore(
  context: Context,
  options: RestoreOptions,
  { scope, operands, record }: Undo,
  { apply, preview }: { readonly apply: boolean; readonly preview: Preview | undefined },
): Promise<{ readonly restored: RestoreResult; readonly undone: readonly UndoneEntry[] }> {
  const { runs, ignoreFormat, assumeStopped, discardRecoverable } = options;
  const request = { runs, ignoreFormat, assumeStopped, discardRecoverable, record, apply };
  const refuse = (conflict: OrderConflict) =>
    newerRunProblem(typedCall(context, options), conflict);
  const undoneIn = ({ results }: RestoreResult) =>
    results.filter(
      ({ files, hasRemovedRecords }) => apply && (files.length > 0 || hasRemovedRecords),
    );

  if (scope.kind === 'entries') {
    const restored = await restoreEntries(context.disk, operands, {
      ...request,
      ...scope,
      knownNodes: options.cluster.knownNodes,
      preview,
      progress: context.progress(options),
      onInterrupt: context.onInterrupt,
      checkOrder: async (entries) =>
        (await findNewerRuns(context.disk, entries, scope)).map(refuse),
      onRelocated: (recordedRoot, currentRoot) =>
        context.output.note(`Using ${currentRoot} for entries that were made in ${recordedRoot}.`),
    });
    const undone = undoneIn(restored).map((one) => ({
      ...one,
      sources: runSourcesOf(context.disk, one.entry),
    }));
    return { restored, undone };
  }

  const { cluster, includesNodes } = scope;
  const quarantines = await hostQuarantines(
    context,
    { ...options, cluster },
    operands,
    includesNodes,
  );
  const recordedPathsOnly = includesNodes && cluster.isFromEnvironment;
  const restored = await quarantines.restore({ ...request, recordedPathsOnly }, refuse, preview);
  return { restored, undone: await withHostSources(quarantines, undoneIn(restored)) };
}

/**
 * The call for a printed `restore`. Printing `MALACHI_CLUSTER` as `--cluster` would name its volumes, and so direct
 * the undo of a rehearsal to the live ones.
 */
function typedCall({ call }: Context, { cluster }: RestoreOptions): CommandCall {
  if (!cluster.isFromEnvironment) return call;
  return { ...call, options: call.options?.filter((option) => option.cluster === undefined) ?? [] };
}

function runSourcesOf(disk: Disk, entry: string): RunSources | null {
  return orNull(() => readManifest(disk, entry).run?.sources ?? null, isExpected);
}

async function withHostSources(
  quarantines: HostQuarantines,
  restorations: readonly Restoration[],
): Promise<UndoneEntry[]> {
  if (restorations.length === 0) return [];

  // The undo is complete, so a host that fails now must not hide its result.
  const ids = [...new Set(restorations.map(({ runId }) => runId))];
  const runs = await quarantines.list({ runs: ids, topics: [], olderThanSeconds: null }).then(
    (list) => list.runs,
    (error: unknown) => {
      if (!isExpected(error)) throw error;
      return [];
    },
  );

  return restorations.map((one) => {
    const { host, path: entry } = quarantines.locate(one.entry);
    const directory = quarantines.locate(one.directory).path;
    const sources = runs.find(({ id }) => id === one.runId)?.sources ?? null;
    return { ...one, host, entry, directory, sources };
  });
}

/** The diagnosis is a function, because only the text of a real run has it. */
function nextCommands(
  context: Context,
  options: RestoreOptions,
  { scope, operands }: Undo,
  restored: RestoreResult,
  undone: readonly UndoneEntry[],
) {
  const { disk } = context;
  const call = isBesideDefaultCluster(context, options, restored)
    ? withoutOptions(context.call, ['--node'])
    : context.call;
  const targets = scope.kind === 'volumes' ? operands : [];
  const targetPaths = targets.map((text) => remoteTargetOf(disk, text)?.path ?? resolve(text));
  const isRemote = scope.kind === 'volumes' && hasRemotePath(context, scope.cluster, operands);
  const kept = undone.filter(({ hasRemovedRecords }) => hasRemovedRecords);
  const changed = undone.filter(({ files }) => files.length > 0);

  return {
    putBack: putBackAfterRestore(disk, call, kept, { targetPaths, isRemote }),
    diagnosis: () =>
      restored.applied ? diagnosisAfterRestore(disk, call, changed, targetPaths) : null,
  };
}

/** Whether `MALACHI_CLUSTER` has other volumes than the restored ones, as after a rehearsal on a copy. */
function isBesideDefaultCluster(
  { disk, call }: Context,
  { cluster }: RestoreOptions,
  { results }: RestoreResult,
): boolean {
  if (!cluster.isFromEnvironment || !call.operands?.length) return false;

  const roots = cluster.nodes.map((node) => atRealRoot(disk, node).root);
  return results.some(({ directory }) => !roots.some((root) => containsPath(root, directory)));
}
