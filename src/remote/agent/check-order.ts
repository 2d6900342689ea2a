import { dirname, resolve } from 'node:path';
import { findNewerRuns, newerRunRefusal } from '../../engine/quarantine/newer-runs.js';
import { entriesIn } from '../../engine/quarantine/quarantine-manifest.js';
import { resolveQuarantine } from '../../engine/quarantine/quarantine-place.js';
import { isStorageError, orNull } from '../../errors.js';
import type { Requests } from '../messages.js';
import { volumeOf, type Agent } from './agent.js';
import { resolveRoot } from './root-state.js';

/**
 * Precedes the comparison with the plan, which cannot name the run that has changed a copy, and misses a run that
 * has left the same bytes.
 *
 * @throws RefusedError `EOUTDATED` if a newer run must be undone before the plan's changes on this volume.
 */
export async function requireNoNewerRun(
  agent: Agent,
  { id, quarantine: location }: Requests['check'],
): Promise<void> {
  const { disk } = agent;
  const root = resolveRoot(agent);
  const directory = resolveQuarantine(disk, resolve(dirname(root), location, id), [root]);
  // The undo reports an unreadable quarantine if it needs a backup.
  const entries = orNull(() => entriesIn(disk, directory), isStorageError) ?? [];

  const names = { nodes: [volumeOf(agent)], elsewhere: [] };
  const given = { roots: [root], targets: [] };
  const conflicts = await findNewerRuns(disk, entries, { names, given });

  // Local nodes share the directory of a plan.
  const conflict = conflicts.find(({ older }) => older.present.roots.includes(root));
  if (!conflict) return;

  const { plan, runId } = conflict.newer;
  const means = plan ? 'its plan file, or with ' : '';
  const advice = `Undo that run first, with ${means}malachi restore --run ${runId} and the same nodes and quarantine`;
  throw newerRunRefusal(conflict, advice);
}
