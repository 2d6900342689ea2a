/* Lists, prunes and restores the quarantines that belong to a cluster's volumes. */
import * as v from 'valibot';
import { dirname, resolve } from 'node:path';
import { groupBy, itemAt, sumOf } from '../../basics/lists.js';
import { realDirectory } from '../../disk/durable.js';
import { findUsedRoots } from '../../engine/cluster/volumes.js';
import { readHistory, runIdsOf, unknownRun } from '../../engine/quarantine/quarantine-history.js';
import { entriesIn } from '../../engine/quarantine/quarantine-manifest.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError, MultipleErrors } from '../../errors.js';
import { ownPath, volumeOf, type Procedure } from '../../remote/agent/agent.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong, valuesAmong } from '../../remote/transport/hosts.js';
import { listRuns, type ListedRun, type RunList } from '../quarantine/list-runs.js';
import { prune, type PruneResult } from '../quarantine/prune.js';
import type { Selection } from '../quarantine/select-entries.js';
import {
  restoreEntries,
  type RestoreEntriesOptions,
  type RestoreResult,
} from '../restore/restore-entries.js';
import { pathOn, problemOn, type Place } from './places.js';
import {
  amount,
  flag,
  listedRun,
  problems,
  prunedEntry,
  restoration,
  shaped,
  text,
  texts,
} from './schemas.js';
import { runRecord } from '../../remote/messages.js';
import { Preview } from '../../engine/commit/preview.js';

/** For local nodes, an absolute path. On a volume, a relative path starts beside the log directory. */
type Locations = Readonly<Record<'local' | 'remote', string>>;

interface Quarantine {
  readonly path: string;
  readonly runs: readonly string[];
}

const inQuarantine = { path: text, runs: texts };
const previewed = { previewed: v.optional(texts) };
const selection = { ...inQuarantine, olderThanSeconds: v.nullable(amount), topics: texts };
const commonResult = { unfinished: texts, errors: problems, ...previewed };

/** Finds the quarantines of a volume. Any other directory is itself taken for a quarantine. */
export const findProcedure: Procedure<readonly string[], Quarantine[]> = {
  name: 'find-quarantines',
  isReadOnly: true,
  request: texts,
  response: v.array(v.object(inQuarantine)),
  run: async (agent, locations) => {
    const { disk } = agent;
    const path = realDirectory(disk, ownPath(agent));
    if (path === null)
      throw new InvalidInputError(`${ownPath(agent)}: no such directory`, 'ENOENT');
    const roots = [...new Set([path, ownPath(agent)].flatMap((one) => findUsedRoots(disk, one)))];
    const candidates = [
      ...(roots.length === 0 || entriesIn(disk, path).length > 0 ? [path] : []),
      // If a log directory is a link, the quarantine may be beside either end.
      ...[...roots, ...roots.flatMap((root) => realDirectory(disk, root) ?? [])].flatMap((root) =>
        locations.map((location) => resolve(dirname(root), location)),
      ),
    ];
    const quarantines: Quarantine[] = [];
    for (const real of new Set(candidates.flatMap((one) => realDirectory(disk, one) ?? [])))
      quarantines.push({ path: real, runs: [...runIdsOf(await readHistory(disk, [real]))] });
    return quarantines;
  },
};

/** The changes of a `Preview`, if the command has one. */
interface WithPreviewed {
  readonly previewed?: readonly string[] | undefined;
}

/** Runs `work` on a host with the controller's preview, and returns what a dry run has added to it. */
async function withPreview<Result extends object>(
  { previewed }: WithPreviewed,
  work: (preview: Preview | undefined) => Promise<Result>,
): Promise<Result & WithPreviewed> {
  const preview = previewed && new Preview(previewed);
  return { ...(await work(preview)), previewed: preview?.changes };
}

type InQuarantine<Options> = Options &
  WithPreviewed & { readonly path: string; readonly runs: readonly string[] };
type PruneOptions = Selection & { readonly apply: boolean };
type RestoreOptions = Pick<
  RestoreEntriesOptions,
  'apply' | 'assumeUnused' | 'ignoreFormat' | 'record'
> & { readonly runs: readonly string[] };

export const listRunsProcedure: Procedure<InQuarantine<Selection>, RunList> = {
  name: 'list-runs',
  isReadOnly: true,
  request: shaped(v.object(selection)),
  response: shaped(v.object({ ...commonResult, runs: v.array(listedRun), partlyPruned: texts })),
  run: ({ disk }, input) => listRuns(disk, input.path, input),
};

export const pruneProcedure: Procedure<InQuarantine<PruneOptions>, PruneResult> = {
  name: 'prune',
  isReadOnly: false,
  request: shaped(v.object({ ...selection, ...previewed, apply: flag })),
  response: shaped(
    v.object({ ...commonResult, applied: flag, pruned: v.array(prunedEntry), partlyPruned: texts }),
  ),
  run: ({ disk, onInterrupt }, input) =>
    withPreview(input, (preview) => prune(disk, input.path, { ...input, preview, onInterrupt })),
};

export const restoreProcedure: Procedure<InQuarantine<RestoreOptions>, RestoreResult> = {
  name: 'restore',
  isReadOnly: false,
  request: shaped(
    v.object({
      ...inQuarantine,
      ...previewed,
      apply: flag,
      assumeUnused: flag,
      ignoreFormat: v.optional(flag),
      record: v.optional(runRecord),
    }),
  ),
  response: shaped(v.object({ ...commonResult, applied: flag, results: v.array(restoration) })),
  run: (agent, input) => {
    const roots = findUsedRoots(agent.disk, ownPath(agent));
    const knownNodes = roots.map((root) => ({ ...volumeOf(agent), root }));
    return withPreview(input, (preview) =>
      restoreEntries(agent.disk, [input.path], {
        ...input,
        knownNodes,
        preview,
        onLocked: agent.onLocked,
      }),
    );
  },
};

interface CommonResult extends WithPreviewed {
  readonly unfinished: readonly string[];
  readonly errors: readonly Problem[];
}

/** Each method throws InvalidInputError if no quarantine has one of the selected runs. */
export class HostQuarantines {
  readonly #controller: Controller;
  readonly #places: readonly Place[];
  readonly #locations: Locations;

  constructor(controller: Controller, places: readonly Place[], locations: Locations) {
    this.#controller = controller;
    this.#places = places;
    this.#locations = locations;
  }

  /** A run that changed several hosts is listed once. */
  async list(selection: Selection): Promise<RunList> {
    const { collect, ...rest } = await this.#run(listRunsProcedure, selection);
    const parts = collect(
      ({ runs }) => runs,
      (_, run) => run,
    );
    const runs = [...groupBy(parts, ({ id }) => id).values()].map(mergeRun);
    runs.sort((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt));
    return { runs, partlyPruned: collect((list) => list.partlyPruned, pathOn), ...rest };
  }

  async prune(options: PruneOptions, preview?: Preview): Promise<PruneResult> {
    const { collect, ...rest } = await this.#run(pruneProcedure, options, preview);
    const pruned = collect((result) => result.pruned, entryOn);
    const partlyPruned = collect((result) => result.partlyPruned, pathOn);
    return { applied: options.apply, pruned, partlyPruned, ...rest };
  }

  /** Changes nothing unless every host answers, because each may have a part of the run. */
  async restore(options: RestoreOptions, preview?: Preview): Promise<RestoreResult> {
    const { collect, ...rest } = await this.#run(restoreProcedure, options, preview, true);
    const results = collect(
      (result) => result.results,
      (host, one) => ({ ...entryOn(host, one), directory: pathOn(host, one.directory) }),
    );
    return { applied: options.apply, results, ...rest };
  }

  /** Runs a procedure once in each quarantine that has one of the selected runs. */
  async #run<Options extends Pick<Selection, 'runs'>, Result extends CommonResult>(
    procedure: Procedure<InQuarantine<Options>, Result>,
    options: Options,
    preview?: Preview,
    needsAllHosts = false,
  ) {
    const { quarantines, failures } = await this.#find();
    if (failures.length === this.#places.length || (needsAllHosts && failures.length > 0))
      throw new MultipleErrors(failures);
    const absent = options.runs.find((id) => !quarantines.some(({ runs }) => runs.includes(id)));
    if (absent !== undefined && failures.length === 0) throw unknownRun(absent);
    const selected = quarantines
      .map((one) => ({ ...one, runs: options.runs.filter((id) => one.runs.includes(id)) }))
      .filter(({ runs }) => options.runs.length === 0 || runs.length > 0);
    const outcomes = await onEachHost(
      this.#controller,
      { label: 'Working on' },
      selected,
      async ({ host, path, runs }) => ({
        host,
        result: await host.call(procedure, { ...options, path, runs, previewed: preview?.changes }),
      }),
    );
    for (const { result } of valuesAmong(outcomes)) preview?.add(result.previewed ?? []);
    /** Joins one list of every result. `convert` prefixes the paths. */
    const collect = <T>(
      list: (result: Result) => readonly T[],
      convert: (host: Host, item: T) => T,
    ) =>
      valuesAmong(outcomes).flatMap(({ host, result }) =>
        list(result).map((item) => convert(host, item)),
      );
    return {
      collect,
      unfinished: collect((result) => result.unfinished, pathOn),
      errors: [
        ...collect((result) => result.errors, problemOn),
        ...failures,
        ...problemsAmong(outcomes),
      ],
    };
  }

  /** Several volumes can share a quarantine. */
  async #find() {
    const { local, remote } = this.#locations;
    const search = async ({ host }: Place) =>
      (await host.call(findProcedure, host.isRemote ? [remote] : [local, remote])).map(
        (quarantine) => [pathOn(host, quarantine.path), { ...quarantine, host }] as const,
      );
    const outcomes = await onEachHost(this.#controller, { label: 'Listing' }, this.#places, search);
    const quarantines = [...new Map(valuesAmong(outcomes).flat()).values()];
    return { quarantines, failures: problemsAmong(outcomes) };
  }
}

function entryOn<T extends { readonly entry: string }>(host: Host, item: T): T {
  return { ...item, entry: pathOn(host, item.entry) };
}

function mergeRun(parts: readonly ListedRun[]): ListedRun {
  const first = itemAt(parts, 0);
  const all = (key: 'resumed' | 'undid' | 'segments'): string[] =>
    [...new Set(parts.flatMap((part) => part[key] ?? []))].sort();
  return {
    ...first,
    resumed: all('resumed'),
    ...(first.undid && { undid: all('undid') }),
    entries: sumOf(parts, ({ entries }) => entries),
    bytes: sumOf(parts, ({ bytes }) => bytes),
    segments: all('segments'),
  };
}
