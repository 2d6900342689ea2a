import { basename, dirname, extname } from 'node:path';
import { isObject, parseJson } from '../../json/json-node.js';
import { OVERRUN_PLAN_SCHEMA } from '../../documents/overrun-plan-document.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, removeIfExists, writeAndClose, writeFully } from '../../disk/durable.js';
import { readText } from '../../engine/cluster/metadata.js';
import { checkOutputPlace, type OutputPlace } from '../../engine/output-files/output-place.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import {
  InvalidInputError,
  RefusedError,
  isExpected,
  isInvalidInput,
  orNull,
  unlessMissing,
} from '../../errors.js';
import { jsonLine, renderJson } from '../../json/json-output.js';
import { isUnapplied } from '../../policy/advice/plan/copy-files.js';
import {
  PLAN_SCHEMA,
  PLAN_SCHEMAS,
  discardedFileOf,
  hasDiscardedFile,
  type ClusterPlan,
} from '../../policy/advice/plan/plan.js';
import { planAdvice, planContents, validated } from '../../remote/plan-schema.js';
import { blockFileOf, type BlockWriter } from './block-file.js';
import type { DiscardedRecords } from './discarded-records.js';
import { appliedFileOf } from '../../policy/commands/plan-defaults.js';
import { isFinished, readAppliedPlaces } from './applied-file.js';
import { count } from '../../basics/counting.js';
import type { Controller } from '../../remote/transport/host.js';
import { shellWord } from '../../basics/safe-text.js';

const ID_CHARACTERS = 16;

/** Validates a plan's contents and derives its ID. */
export function identifyPlan(
  name: string,
  value: unknown,
  origin: Pick<ClusterPlan, 'createdAt' | 'writtenBy'>,
  advice = '',
): ClusterPlan {
  const invalid = (text: string) => new InvalidInputError(`${name}: ${text}${advice}`);
  const contents = validated(planContents, value, invalid);
  const id = digestOf(Buffer.from(jsonLine(contents))).slice(0, ID_CHARACTERS);
  return { id, ...origin, ...validated(planAdvice, value, invalid), ...contents };
}

/** @throws InvalidInputError if the file is not a plan, or was edited. */
export function readPlanFile(disk: Disk, path: string): ClusterPlan {
  const root = parseJson(path, quoteTimes(readText(disk, path))).object('a plan, an object');
  const schema = root.field('schema');
  if (schema.value === OVERRUN_PLAN_SCHEMA)
    throw new InvalidInputError(
      `${path}: expected a plan from diagnose --plan-out, found a batch from plan-overrun. Pass it to malachi settle as --plan ${shellWord(path)}`,
    );
  if (!PLAN_SCHEMAS.some((name) => name === schema.value))
    throw schema.error(
      `"${PLAN_SCHEMAS.join('" or "')}", as written by malachi diagnose --plan-out`,
    );
  const [id, writtenBy] = [root.field('id').value, root.field('written_by').value];
  const origin = {
    createdAt: root.field('created_at').text('a time'),
    ...(typeof writtenBy === 'string' && { writtenBy }),
  };
  const advice =
    `. It was written by malachi ${origin.writtenBy ?? '0.1.0'}. Create a new plan with malachi diagnose --plan-out. ` +
    `To undo this one, run "malachi restore QUARANTINE/${typeof id === 'string' ? id : 'PLAN_ID'}" on each host`;
  const plan = identifyPlan(path, withCamelKeys(root.value), origin, advice);
  if (plan.id === id) return plan;
  throw new InvalidInputError(
    `${path}: expected contents that match the plan's ID, found an edited or corrupt plan${advice}`,
  );
}

/**
 * The `changed_at` of each node is in nanoseconds, which only the exact JSON parser can read. That parser needs
 * 40 MiB more for a plan of 3,000 copies, so these numbers are parsed as strings.
 * A match is never inside a string, because a line break follows it.
 */
function quoteTimes(text: string): string {
  return text.replaceAll(/("changed_at": )([1-9]\d*)(?=,?\n)/g, '$1"$2"');
}

function isQuotedTime(key: string, value: unknown): value is string {
  return key === 'changed_at' && typeof value === 'string' && /^\d+$/.test(value);
}

/** A plan nests far less deeply. Anything deeper is left for the validation to reject or ignore. */
const MAX_DEPTH = 16;

function withCamelKeys(value: unknown, depth = 0): unknown {
  if (depth > MAX_DEPTH) return value;
  if (Array.isArray(value)) return value.map((item) => withCamelKeys(item, depth + 1));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => [
      key.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      isQuotedTime(key, part) ? BigInt(part) : withCamelKeys(part, depth + 1),
    ]),
  );
}

export interface PlanPlace extends OutputPlace {
  /** The plan that is stored there now. */
  readonly previous: ClusterPlan | null;
}

/** @throws RefusedError if the path is in a log directory, or is a file other than a plan. */
export function checkPlanPlace(disk: Disk, path: string, logRoots: readonly string[]): PlanPlace {
  const place = checkOutputPlace(disk, path, { logRoots, replace: true });
  const previous = place.replaces ? orNull(() => readPlanFile(disk, path), isInvalidInput) : null;
  if (place.replaces && !previous && disk.stat(path).size > 0)
    throw new RefusedError(
      'EEXIST',
      `${path}: already exists and is not a valid plan, so it was not overwritten: choose another name`,
    );
  return { ...place, previous };
}

export interface StoredPlan {
  readonly plan: ClusterPlan;
  /** The new name of the previous plan if it may have been applied, because an undo needs it. */
  readonly previousPlan: string | null;
}

/**
 * Stores a plan, its blocks and its discarded records. The plan is renamed into place last. Records that
 * an earlier plan of this name has saved are omitted, so that no record is produced twice.
 *
 * @param temporary an unused path on the same file system.
 */
export function writePlanFile(
  { disk, note }: Pick<Controller, 'disk' | 'note'>,
  { path, previous }: PlanPlace,
  draft: ClusterPlan,
  { blocks, discarded }: { readonly blocks: BlockWriter; readonly discarded: DiscardedRecords },
  temporary: string,
): StoredPlan {
  let plan = draft;
  const omitSaved = (earlier: ClusterPlan, at: string, finalPath = at): void => {
    if (!pathExists(disk, discardedFileOf(at)) || !isBegunHere(disk, at, earlier, plan)) return;
    const omitted = discarded.omitRecordsOf(discardedFileOf(at));
    if (omitted === 0 || plan.discardedRecords === undefined) return;
    const discardedRecords = plan.discardedRecords - BigInt(omitted);
    const { createdAt, writtenBy } = plan;
    const origin = { createdAt, ...(writtenBy !== undefined && { writtenBy }) };
    plan = identifyPlan(path, { ...plan, discardedRecords }, origin);
    note(
      `${discardedFileOf(finalPath)} already has ${count(omitted, 'record')} that the new plan discards. No record is saved twice, so keep that file.`,
    );
  };
  for (const kept of plan.discardedRecords ? keptPlans(disk, path) : [])
    omitSaved(kept.plan, kept.path);
  const places = previous && readAppliedPlaces(disk, path, previous.id);
  const isNeeded =
    previous && previous.id !== plan.id && (places !== null || !isUnapplied(previous, plan));
  const keptAs = isNeeded ? keptPath(path, previous.id) : null;
  if (previous && keptAs !== null) omitSaved(previous, path, keptAs);

  writeAndClose(disk, disk.open(temporary, 'create', 0o666), (fd) =>
    writeFully(disk, fd, Buffer.from(renderJson('plan', { schema: PLAN_SCHEMA, ...plan })), 0),
  );
  const hasBlocks = blocks.finish();
  discarded.finish();
  if (keptAs !== null) renamePlan(disk, path, keptAs, { withBlocks: !isFinished(places) });
  else if (previous?.id !== plan.id) removeIfExists(disk, appliedFileOf(path));
  if (hasDiscardedFile(plan)) disk.rename(discarded.path, discardedFileOf(path));
  else removeIfExists(disk, discardedFileOf(path));
  if (hasBlocks) disk.rename(blocks.path, blockFileOf(path));
  else removeIfExists(disk, blockFileOf(path));
  // The plan must not reach the disk before its discarded records, or it could be applied without them.
  disk.syncDirectory(dirname(path));
  disk.rename(temporary, path);
  return { plan, previousPlan: keptAs };
}

/**
 * Renames an applied plan and its files. Each stage is durable before the next: once the plan is gone, a rerun
 * overwrites the files that still have its old name, and without its applied file, the plan can pass for unapplied.
 *
 * @param options.withBlocks only a resume needs the blocks.
 */
function renamePlan(
  disk: Disk,
  from: string,
  to: string,
  { withBlocks }: { readonly withBlocks: boolean },
): void {
  unlessMissing(() => disk.rename(discardedFileOf(from), discardedFileOf(to)));
  if (withBlocks) unlessMissing(() => disk.rename(blockFileOf(from), blockFileOf(to)));
  disk.syncDirectory(dirname(from));
  disk.rename(from, to);
  disk.syncDirectory(dirname(from));
  unlessMissing(() => disk.rename(appliedFileOf(from), appliedFileOf(to)));
  disk.syncDirectory(dirname(from));
}

function keptPath(path: string, id: string): string {
  return `${path.slice(0, path.length - extname(path).length)}.${id}${extname(path)}`;
}

/** The plans that were renamed when a later plan replaced them at `path`. */
export function keptPlans(disk: Disk, path: string): { path: string; plan: ClusterPlan }[] {
  return disk.readDirectory(dirname(path)).flatMap(({ name }) => {
    const id = /.*\.([\da-f]{16})\./.exec(name)?.[1];
    if (id === undefined) return [];
    const kept = keptPath(path, id);
    if (name !== basename(kept)) return [];
    const plan = orNull(() => readPlanFile(disk, kept), isExpected);
    return plan ? { path: kept, plan } : [];
  });
}

/** Whether an earlier plan was, or may have been, applied to the log directories of a new one. */
function isBegunHere(disk: Disk, path: string, earlier: ClusterPlan, plan: ClusterPlan): boolean {
  const places =
    readAppliedPlaces(disk, path, earlier.id) ?? (isUnapplied(earlier, plan) ? [] : earlier.nodes);
  return places.some(({ node, root }) =>
    plan.nodes.some((one) => one.node === node && one.root === root),
  );
}
