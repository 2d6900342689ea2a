import { extname } from 'node:path';
import { isObject, parseJson } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { removeIfExists, writeAndClose, writeFully } from '../../disk/durable.js';
import { readText } from '../../engine/cluster/metadata.js';
import { checkOutputPlace, type OutputPlace } from '../../engine/output-files/output-place.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import {
  InvalidInputError,
  RefusedError,
  isInvalidInput,
  orNull,
  unlessMissing,
} from '../../errors.js';
import { jsonLine, renderJson } from '../../basics/json-output.js';
import { isUnapplied } from '../../policy/plan/copy-files.js';
import { PLAN_SCHEMA, discardedFileOf, type ClusterPlan } from '../../policy/plan/plan.js';
import { planContents, validated } from '../../remote/plan-schema.js';
import { blockFileOf, type BlockWriter } from './block-file.js';
import type { DiscardedRecords } from './discarded-records.js';

const ID_CHARACTERS = 16;

/** Validates a plan's contents and derives its ID. */
export function identifyPlan(
  name: string,
  value: unknown,
  origin: Pick<ClusterPlan, 'createdAt' | 'writtenBy'>,
  advice = '',
): ClusterPlan {
  const contents = validated(
    planContents,
    value,
    (text) => new InvalidInputError(`${name}: ${text}${advice}`),
  );
  const id = digestOf(Buffer.from(jsonLine(contents))).slice(0, ID_CHARACTERS);
  return { id, ...origin, ...contents };
}

/** @throws InvalidInputError if the file is not a plan, or was edited. */
export function readPlanFile(disk: Disk, path: string): ClusterPlan {
  const root = parseJson(path, readText(disk, path)).object('a plan, an object');
  const schema = root.field('schema');
  if (schema.value !== PLAN_SCHEMA)
    throw schema.error(`"${PLAN_SCHEMA}", as written by malachi diagnose --plan-out`);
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

/** A plan nests far less deeply. Anything deeper is left for the validation to reject or ignore. */
const MAX_DEPTH = 16;

function withCamelKeys(value: unknown, depth = 0): unknown {
  if (depth > MAX_DEPTH) return value;
  if (Array.isArray(value)) return value.map((item) => withCamelKeys(item, depth + 1));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => [
      key.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      withCamelKeys(part, depth + 1),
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

/**
 * Stores a plan, its blocks and its discarded records. The plan is renamed into place last.
 *
 * @param temporary an unused path on the same file system.
 * @returns the new name of the previous plan if it may have been applied, because an undo needs it.
 */
export function writePlanFile(
  disk: Disk,
  { path, previous }: PlanPlace,
  plan: ClusterPlan,
  { blocks, discarded }: { readonly blocks: BlockWriter; readonly discarded: DiscardedRecords },
  temporary: string,
): string | null {
  writeAndClose(disk, disk.open(temporary, 'create', 0o666), (fd) =>
    writeFully(disk, fd, Buffer.from(renderJson('plan', plan)), 0),
  );
  const [hasBlocks, hasDiscarded] = [blocks.finish(), discarded.finish()];
  const isNeeded = previous && previous.id !== plan.id && !isUnapplied(previous, plan);
  const stem = path.slice(0, path.length - extname(path).length);
  const keptAs = isNeeded ? `${stem}.${previous.id}${extname(path)}` : null;
  if (keptAs !== null) {
    unlessMissing(() => disk.rename(discardedFileOf(path), discardedFileOf(keptAs)));
    disk.rename(path, keptAs);
  }
  if (hasDiscarded) disk.rename(discarded.path, discardedFileOf(path));
  else removeIfExists(disk, discardedFileOf(path));
  if (hasBlocks) disk.rename(blocks.path, blockFileOf(path));
  else removeIfExists(disk, blockFileOf(path));
  disk.rename(temporary, path);
  return keptAs;
}
