/*
 * `<plan>.applied` records where a plan was applied and not undone. The files of a cluster cannot show
 * that the plan was applied to another copy of them. The record only ever causes a plan to be kept or a
 * quarantine to be named, so a missing or invalid one is not an error.
 */
import * as v from 'valibot';
import { parseJson } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, removeIfExists, replaceFile } from '../../disk/durable.js';
import { readText } from '../../engine/cluster/metadata.js';
import { isExpected, orNull } from '../../errors.js';
import { appliedFileOf } from '../../policy/commands/plan-defaults.js';

const SCHEMA = 'malachi.plan-applied/1';

const place = v.object({
  node: v.string(),
  /** The SSH destination, or the command that reaches the host; empty for a local node. */
  via: v.array(v.string()),
  root: v.string(),
  /** The plan's directory in the quarantine. */
  quarantine: v.string(),
  /** The run that last changed this place finished on every host. Releases before 0.4.0 did not record this. */
  finished: v.exactOptional(v.literal(true)),
});
const document = v.object({ schema: v.literal(SCHEMA), plan: v.string(), places: v.array(place) });

export type AppliedPlace = v.InferOutput<typeof place>;

/** `null` if there is no record: the plan is unapplied or undone, or version 0.2.0 applied it. */
export function readAppliedPlaces(disk: Disk, planPath: string, id: string): AppliedPlace[] | null {
  const path = appliedFileOf(planPath);
  const value = orNull(() => parseJson(path, readText(disk, path)).value, isExpected);
  return v.is(document, value) && value.plan === id ? value.places : null;
}

/** A run that finishes has also checked the places that it had no need to change. */
export function isFinished(places: readonly AppliedPlace[] | null): boolean {
  return places?.at(-1)?.finished === true;
}

export function isSamePlace(a: AppliedPlace, b: AppliedPlace): boolean {
  return a.node === b.node && a.root === b.root && a.via.join('\0') === b.via.join('\0');
}

/** Adds places before a plan is applied, or removes them after an undo. A read-only directory blocks neither. */
export function recordAppliedPlaces(
  disk: Disk,
  { path, id }: Record<'path' | 'id', string>,
  goal: 'apply' | 'undo',
  changed: readonly AppliedPlace[],
): void {
  const recorded = readAppliedPlaces(disk, path, id);
  if (changed.length === 0 || (goal === 'undo' && !recorded)) return;
  const others = (recorded ?? []).filter((old) => !changed.some((one) => isSamePlace(old, one)));
  const places = goal === 'apply' ? [...others, ...changed] : others;
  if (places.length === 0) return bestEffort(() => removeIfExists(disk, appliedFileOf(path)));
  const text = `${JSON.stringify({ schema: SCHEMA, plan: id, places }, null, 2)}\n`;
  bestEffort(() => replaceFile(disk, appliedFileOf(path), Buffer.from(text)));
}
