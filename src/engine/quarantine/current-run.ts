import { dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { replaceFile } from '../../disk/durable.js';
import { isStorageError } from '../../errors.js';
import { commandArgv, optionsOf, type GivenOption } from '../../policy/commands/command-call.js';
import { resumeFileName } from './quarantine-history.js';
import { creatorOf, readManifest } from './quarantine-manifest.js';
import { runDocument, type RunRecord } from './run-record.js';

/** A run that has backups. */
export interface UndoableRun {
  readonly id: string;
  /** The arguments of the command that undoes the entire run, starting with `malachi`. */
  readonly undo: readonly string[];
}

/** Tracks the quarantine entries that a writing command uses, to build its undo command. */
export class CurrentRun {
  readonly record: RunRecord;
  readonly #restoreOptions: readonly GivenOption[];
  readonly #quarantines = new Set<string>();
  readonly #ids = new Set<string>();

  /** @param restoreOptions further options that `restore` needs for the same copies. */
  constructor(record: RunRecord, restoreOptions: readonly GivenOption[] = []) {
    this.record = record;
    this.#restoreOptions = restoreOptions;
  }

  /** Registers an entry that records the run with this ID. */
  add(entry: string, id = this.record.id): void {
    this.#quarantines.add(dirname(entry));
    this.#ids.add(id);
  }

  /** Registers a run with backups on another host. `restore` finds them from its options. */
  addRun(id: string): void {
    this.#ids.add(id);
  }

  get ids(): string[] {
    return [...this.#ids];
  }

  /** Records this run in the entry of an interrupted change, before the change is resumed. */
  resume(disk: Disk, entry: string): void {
    const text = `${JSON.stringify(runDocument(this.record), null, 2)}\n`;
    try {
      replaceFile(disk, join(entry, resumeFileName(this.record.id)), Buffer.from(text));
      this.add(entry);
    } catch (error) {
      if (!isStorageError(error)) throw error;
      // A full or read-only quarantine must not block the change. Undo the earlier run by its ID.
      this.add(entry, creatorOf(entry, readManifest(disk, entry)).id);
    }
  }

  /** The fields to add to a command's result; none if the run has no backup. */
  result(): { readonly run?: UndoableRun } {
    if (this.#ids.size === 0) return {};
    const options = [
      ...optionsOf('--run', this.#ids),
      ...this.#restoreOptions,
      { flag: '--apply' },
    ];
    const undo = commandArgv({ name: 'restore', operands: [...this.#quarantines], options });
    return { run: { id: this.record.id, undo } };
  }
}
