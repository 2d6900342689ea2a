/*
 * Records an undo in the quarantine's history. The record is stored in the restored entry or, because
 * undoing a plan removes its entries, in the plan's directory.
 */
import { join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { parseJson } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { isInvalidInput, isStorageError, orNull } from '../../errors.js';
import { creatorOf, type FoundEntry } from './quarantine-manifest.js';
import { namePart } from './quarantine-name.js';
import { RUN_FILE_LIMIT_BYTES, parseRunRecord, runDocument, type RunRecord } from './run-record.js';

export interface UndoRecord {
  readonly run: RunRecord;
  /** The IDs of the runs that made the changes. */
  readonly undid: readonly string[];
  readonly segments: readonly string[];
  /** The log directory that was restored, which may be a clone's. Releases up to 0.13.0 recorded none. */
  readonly logRoot: string | null;
  /** The undo of a plan writes its record before its first change, and again after its last. */
  readonly isFinished: boolean;
}

export interface UndoneChange {
  readonly node: string | null;
  readonly segment: string;
  readonly runId: string;
}

export function undoneChangeOf({ entry, manifest }: FoundEntry): UndoneChange {
  return { node: manifest.node, segment: manifest.segment, runId: creatorOf(entry, manifest).id };
}

export function isUndoFileName(name: string): boolean {
  return /^restored\.[\w-]+(\..+)?\.json$/.test(name);
}

export function hasUndoRecord(disk: Disk, directory: string): boolean {
  return disk.readDirectory(directory).some(({ name }) => isUndoFileName(name));
}

/**
 * A full or read-only quarantine must not block an undo, so storage errors are ignored.
 *
 * @param undone at least one entry. All belong to one node.
 */
export function recordUndo(
  disk: Disk,
  directory: string,
  run: RunRecord,
  undone: readonly UndoneChange[],
  { logRoot, isFinished }: Pick<UndoRecord, 'logRoot' | 'isFinished'>,
): void {
  const { node } = itemAt(undone, 0);
  const undid = [...new Set(undone.map(({ runId }) => runId))];
  const segments = [...new Set(undone.map(({ segment }) => segment))];
  // Local nodes share the directory of a plan.
  const name = `restored.${run.id}${node === null ? '' : `.${namePart(node)}`}.json`;
  bestEffort(() =>
    writeRecord(disk, join(directory, name), { run, undid, segments, logRoot, isFinished }),
  );
}

/** Marks the records of a plan's undo on one log directory as finished, also those of runs that were killed. */
export function finishUndoRecords(disk: Disk, directory: string, logRoot: string): void {
  const children = orNull(() => disk.readDirectory(directory), isStorageError) ?? [];
  for (const { name } of children.filter((child) => isUndoFileName(child.name))) {
    const path = join(directory, name);
    bestEffort(() => {
      const record = readUndoRecord(disk, path);
      if (record?.logRoot !== logRoot || record.isFinished) return;
      writeRecord(disk, path, { ...record, isFinished: true });
    });
  }
}

function writeRecord(disk: Disk, path: string, record: UndoRecord): void {
  const { run, undid, segments, logRoot, isFinished } = record;
  const document = {
    ...runDocument(run),
    undid,
    segments,
    log_root: logRoot,
    ...(!isFinished && { unfinished: true }),
  };
  replaceFile(disk, path, Buffer.from(`${JSON.stringify(document, null, 2)}\n`));
}

/** Returns `null` if the record is invalid, which must never prevent a restore. */
export function readUndoRecord(disk: Disk, path: string): UndoRecord | null {
  const text = readSmallFile(disk, path, RUN_FILE_LIMIT_BYTES).toString();
  return orNull(() => {
    const root = parseJson(path, text);
    const run = parseRunRecord(root);
    const list = (key: string): string[] =>
      [...root.field(key).elements('an array')].map((item) => item.text('text'));
    const logRoot = root.has('log_root') ? root.field('log_root').text('a path') : null;
    const isFinished = root.field('unfinished').value !== true;
    return run && { run, undid: list('undid'), segments: list('segments'), logRoot, isFinished };
  }, isInvalidInput);
}
