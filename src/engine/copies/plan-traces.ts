/* Detects a plan that was interrupted while it changed the Raft state. This needs no node name. */
import { basename, dirname, join } from 'node:path';
import { parseJson } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { RefusedError, isExpected, isStorageError, orNull } from '../../errors.js';
import type { PlanMarker, RaftEntry } from '../../policy/advice/plan/interrupted-plan.js';
import { oneOf } from '../../json/json-fields.js';
import type { Problem } from '../runtime/problem.js';
import { schemaOf } from '../../json/json-output.js';
import { heldLocks } from './held-locks.js';
import { RAFT_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';

/** In the log directory, where a node ignores it. */
export const PLAN_MARKER = '.malachi-plan';
export const INTERRUPTED_PLAN = 'EPLANSTOPPED';

const MAX_MARKER_BYTES = 1 << 20;

/** A log directory, and the node's Raft directories that the operator has named. */
export interface TracedPlace {
  readonly root: string;
  readonly raftDirectories?: readonly string[] | undefined;
}

export function markerPathIn(disk: Disk, root: string): string | null {
  const path = join(root, PLAN_MARKER);
  return orNull(() => pathExists(disk, path), isStorageError) === true ? path : null;
}

/** Returns `null` if there is no marker, or if it is corrupt. */
export function readPlanMarker(disk: Disk, root: string): PlanMarker | null {
  const path = join(root, PLAN_MARKER);
  const read = (): PlanMarker => {
    const text = readSmallFile(disk, path, MAX_MARKER_BYTES).toString();
    const document = parseJson(path, text).object('an object');
    const textOf = (key: string): string => document.field(key).text('a string');
    const textOrNull = (key: string) => (document.field(key).value === null ? null : textOf(key));
    const listOf = (key: string): string[] =>
      Array.from(document.field(key).elements('a list'), (item) => item.text('a string'));
    oneOf(document.field('schema'), [schemaOf('plan-marker')]);
    return {
      plan: textOf('plan'),
      goal: oneOf(document.field('goal'), ['apply', 'undo']),
      file: textOf('file'),
      host: textOf('host'),
      command: textOrNull('command'),
      quarantine: textOf('quarantine'),
      node: textOf('node'),
      nodes: listOf('nodes'),
      renames: Array.from(document.field('renames').elements('a list'), (rename) => ({
        from: rename.field('from').text('a node'),
        to: rename.field('to').text('a node'),
      })),
      before: textOrNull('before'),
      ...(document.field('after').value !== undefined && { after: textOf('after') }),
      uids: listOf('uids'),
    };
  };
  return orNull(read, isExpected);
}

/** The nodes' directories in `ra/`, and those that a swap uses. */
export function raftEntriesAt(
  disk: Disk,
  { root, raftDirectories = [] }: TracedPlace,
): Pick<RaftEntry, 'path' | 'role'>[] {
  const beside = RAFT_DIRECTORY_NAMES.map((name) => join(root, '..', name));
  return [...new Set([...beside, ...raftDirectories.map((path) => dirname(path))])].flatMap((ra) =>
    (orNull(() => disk.readDirectory(ra), isStorageError) ?? []).flatMap(({ name, kind }) => {
      const role = roleOf(name);
      return role === null || kind === 'file' ? [] : { path: join(ra, name), role };
    }),
  );
}

function roleOf(name: string): RaftEntry['role'] | null {
  const [, age, sibling] = /^\.malachi-(new|old)-\w+(-\w+)?$/.exec(name) ?? [];
  if (age === undefined) return name.includes('@') ? 'node' : null;
  if (sibling !== undefined) return 'sibling';
  return age === 'new' ? 'staged' : 'superseded';
}

/**
 * @param scope `volume`: the state of this volume is in doubt. `cluster` also counts a directory that was
 *   only staged: it is harmless here, but the plan may have changed other volumes.
 */
export function interruptedPlanOn(
  disk: Disk,
  place: TracedPlace,
  scope: 'volume' | 'cluster' = 'volume',
): Problem | null {
  const counts = ({ path, role }: Pick<RaftEntry, 'path' | 'role'>): boolean =>
    role !== 'node' && (scope === 'cluster' || basename(path).startsWith('.malachi-old-'));
  const path = markerPathIn(disk, place.root) ?? raftEntriesAt(disk, place).find(counts)?.path;
  if (path === undefined) return null;
  const [lock] = heldLocks(disk, [place.root]);
  const message = lock
    ? `${lock.message}. A plan is changing the Raft state, so do not start any node`
    : `${path}: a plan was interrupted while it changed the Raft state. ` +
      'Do not start any node. Run malachi diagnose on all volumes to resume or undo the plan';
  return { path, code: INTERRUPTED_PLAN, message, exitCode: 1 };
}

/** @throws RefusedError `EPLANSTOPPED` */
export function requireNoInterruptedPlan(
  disk: Disk,
  place: TracedPlace,
  scope?: 'volume' | 'cluster',
): void {
  const problem = interruptedPlanOn(disk, place, scope);
  if (problem) throw new RefusedError(problem.code, problem.message);
}

export function isInterruptedPlan(error: unknown): boolean {
  return isExpected(error) && error.code === INTERRUPTED_PLAN;
}
