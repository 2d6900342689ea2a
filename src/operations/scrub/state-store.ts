import { dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import {
  bestEffort,
  createForOwner,
  pathExists,
  removeIfExists,
  replaceFile,
  replaceFileWith,
  writeFully,
  writeChunks,
} from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { lockFile, type LogRootLock } from '../../disk/lock.js';
import { unlessMissing } from '../../errors.js';
import {
  applyEntry,
  journalHead,
  journalLine,
  replayJournal,
  type JournalEntry,
} from '../../policy/scrub/journal-format.js';
import {
  STATE_VERSION,
  decodeState,
  emptyState,
  encodeState,
  migrateState,
  type ScrubState,
} from '../../policy/scrub/state-format.js';
import type { Clock } from './clock.js';

/** The state for eight million files takes 800 MB. */
const STATE_LIMIT_BYTES = 1 << 30;
/** Bounds the results lost on power failure. Killing the process loses no journaled result. */
const SYNC_EVERY_MS = 1000;

/**
 * Checkpoint once the journal exceeds this size. The next run must read both the journal and the
 * state, which takes 96 MB per million files.
 */
const MAX_JOURNAL_BYTES = 32 * 1024 * 1024;

/** A preserved state or journal file that could not be loaded. */
export interface PreservedState {
  readonly path: string;
  readonly reason: string;
  /** `state`: all history was lost. `journal`: only some results of the last run were lost. */
  readonly part: 'state' | 'journal';
}

/** Persists the scrub state as a snapshot plus a journal. Holds an exclusive lock until `close`. */
export class StateStore {
  readonly state: ScrubState;
  readonly keptAside: PreservedState | null;
  readonly #disk: Disk;
  readonly #path: string;
  readonly #clock: Clock;
  readonly #lock: LogRootLock;
  /** Whether the snapshot on disk already matches the loaded state. */
  readonly #isSaved: boolean;
  #generation: number;
  #journal: { readonly fd: number; end: number; syncedMs: number } | null = null;

  private constructor(disk: Disk, path: string, clock: Clock, lock: LogRootLock) {
    this.#disk = disk;
    this.#path = path;
    this.#clock = clock;
    this.#lock = lock;
    const { state, keptAside, isRenewed } = load(disk, path);
    this.state = state;
    this.keptAside = keptAside;
    this.#generation = state.generation;
    this.#isSaved = pathExists(disk, path) && !pathExists(disk, journalPath(path)) && !isRenewed;
  }

  /** @throws RefusedError `ELOCKED` if another run holds the lock. */
  static open(disk: Disk, path: string, clock: Clock): StateStore {
    const lock = lockFile(disk, path);
    try {
      const store = new StateStore(disk, path, clock, lock);
      if (!store.#isSaved) store.save();
      return store;
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  /** Applies one file's result to the in-memory state and appends it to the journal. */
  append(entry: JournalEntry): void {
    applyEntry(this.state, entry);
    const journal = (this.#journal ??= this.#startJournal());
    const line = journalLine(this.#generation, entry);
    writeFully(this.#disk, journal.fd, line, journal.end);
    journal.end += line.length;
    if (journal.end > MAX_JOURNAL_BYTES) {
      this.save();
      return;
    }
    const nowMs = this.#clock.nowMs();
    if (nowMs - journal.syncedMs < SYNC_EVERY_MS) return;
    this.#disk.sync(journal.fd);
    journal.syncedMs = nowMs;
  }

  /** Checkpoints: atomically replaces the snapshot, then removes the journal. */
  save(): void {
    this.#endJournal();
    const generation = this.#generation + 1;
    const pieces = encodeState({ ...this.state, generation });
    replaceFileWith(this.#disk, this.#path, (fd) => writeChunks(this.#disk, fd, pieces));
    this.#generation = generation;
    removeIfExists(this.#disk, journalPath(this.#path));
  }

  close(): void {
    this.#endJournal();
    this.#lock.release();
  }

  #startJournal(): { fd: number; end: number; syncedMs: number } {
    const fd = createForOwner(this.#disk, journalPath(this.#path), this.#path);
    const head = journalHead(this.#generation);
    writeFully(this.#disk, fd, head, 0);
    this.#disk.sync(fd);
    this.#disk.syncDirectory(dirname(this.#path));
    return { fd, end: head.length, syncedMs: this.#clock.nowMs() };
  }

  #endJournal(): void {
    const journal = this.#journal;
    if (!journal) return;
    this.#journal = null;
    bestEffort(() => this.#disk.close(journal.fd));
  }
}

function journalPath(path: string): string {
  return `${path}.journal`;
}

interface LoadedState {
  readonly state: ScrubState;
  readonly keptAside: PreservedState | null;
  /** Whether the state was migrated from an older format version. */
  readonly isRenewed: boolean;
}

function load(disk: Disk, path: string): LoadedState {
  const bytes = readIfThere(disk, path);
  if (bytes === null) return { state: emptyState(), keptAside: null, isRenewed: false };
  const reading = decodeState(bytes);
  if (reading.kind === 'unusable') {
    const keptAside = {
      path: moveAside(disk, path),
      reason: reading.reason,
      part: 'state',
    } as const;
    return { state: emptyState(), keptAside, isRenewed: false };
  }
  const { state, version } = reading;
  const keptAside = replay(disk, path, state, version);
  const isRenewed = version !== STATE_VERSION;
  if (isRenewed) migrateState(state);
  return { state, keptAside, isRenewed };
}

/** Replays the intact entries. Backs up a corrupt journal, which may have recorded a finding. */
function replay(
  disk: Disk,
  path: string,
  state: ScrubState,
  version: number,
): PreservedState | null {
  const journal = readIfThere(disk, journalPath(path));
  if (!journal) return null;
  const { whole, damaged } = replayJournal(state, version, journal);
  if (damaged === 0) return null;
  const newPath = freeName(disk, journalPath(path));
  replaceFile(disk, newPath, journal);
  const reason = `${damaged} of ${whole + damaged} journal entries are corrupt`;
  return { path: newPath, reason, part: 'journal' };
}

function readIfThere(disk: Disk, path: string): Buffer | null {
  return unlessMissing(() => readSmallFile(disk, path, STATE_LIMIT_BYTES));
}

/** Renames a state file and its journal to unused names. */
function moveAside(disk: Disk, path: string): string {
  const newPath = freeName(disk, path);
  if (pathExists(disk, journalPath(path))) {
    disk.rename(journalPath(path), journalPath(newPath));
    // The next run would delete a journal that has no state file.
    disk.syncDirectory(dirname(path));
  }
  disk.rename(path, newPath);
  disk.syncDirectory(dirname(path));
  return newPath;
}

function freeName(disk: Disk, path: string): string {
  let number = 1;
  while (pathExists(disk, `${path}.unusable-${number}`)) number++;
  return `${path}.unusable-${number}`;
}
