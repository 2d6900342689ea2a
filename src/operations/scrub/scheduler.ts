import { dirname, join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { fileStem, LOG_SUFFIX } from '../../format/layout/names.js';
import { NameList } from '../../policy/scrub/name-list.js';
import { surelyDue, FileQueue, type QueuedFile } from '../../policy/scrub/order.js';
import type { ScrubState } from '../../policy/scrub/state-format.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { toProblem, orProblem, type Problem } from '../../engine/runtime/problem.js';
import { PresentCopies } from './absent-copies.js';
import { GONE, type Unchecked } from './check-sealed-file.js';
import type { Clock } from './clock.js';
import { findRow } from './known-row.js';
import type { NodeTally } from './node-tally.js';
import type { SealedFile } from './sealed-files.js';
import { listCopyFiles, type CopyFiles } from '../../engine/copies/copy-files.js';
import { copyFilesBelow } from '../../engine/copies/root-listing.js';
import { ScanCoverage } from '../../engine/copies/scan-coverage.js';
import { checkStrayFiles, strayFileProblems } from '../../engine/copies/stray-files.js';

/** Listing a million files is slow, so listing and checking alternate in slices of this length. */
const SLICE_MS = 1000;
/** Number of least recently checked files that may be checked before the listing finishes. */
const DUE_EARLY = 8192;
/** Time allowed for a node to finish deleting a large file and its sidecars. */
const LISTING_SETTLES_MS = 1000;
/** How long a copy's directory listing is cached. */
const LISTING_TTL_MS = 1000;

/** The next file to check, from a recent directory listing. */
export interface Candidate {
  readonly tally: NodeTally;
  readonly path: string;
  readonly suspect: boolean;
  readonly file: SealedFile | Unchecked;
}

interface ListedCopy {
  readonly copy: number;
  readonly files: ReadonlyMap<bigint, SealedFile>;
  readonly untilMs: number;
}

interface SchedulerContext {
  readonly disk: Disk;
  readonly tallies: readonly NodeTally[];
  readonly clock: Clock;
  readonly state: ScrubState;
  /** Whether files with open findings still have priority. */
  readonly suspectsFirst: () => boolean;
  /** Called when a node's listing finishes. */
  readonly onListed: (tally: NodeTally, present: PresentCopies) => void;
}

/** Schedules the files to check. Lists each node once and retains only the file locations. */
export class ScrubScheduler {
  readonly #context: SchedulerContext;
  readonly #waiting = new FileQueue();
  /** Copies with queued files, stored as "NODE_INDEX DIRECTORY". */
  readonly #copies = new NameList();
  readonly #listing: Generator<void, void>;
  #isListed = false;
  #listFromMs = 0;
  #surelyDue: ((file: QueuedFile) => boolean) | null = null;
  #lastCopy: ListedCopy | null = null;

  constructor(context: SchedulerContext) {
    this.#context = context;
    this.#listing = this.#list();
    this.#listFromMs = context.clock.nowMs();
  }

  /** Whether all files are listed. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** @returns `null` once every file has been scheduled. */
  async next(): Promise<Candidate | null> {
    for (;;) {
      const isListingDue = !this.#isListed && this.#context.clock.nowMs() >= this.#listFromMs;
      if (isListingDue) await this.#listForAWhile();
      const first = this.#waiting.first();
      if (!first || !this.#isDue(first)) {
        if (this.#isListed) return null;
        this.#listFromMs = 0;
        continue;
      }
      this.#waiting.removeFirst();
      const candidate = this.#resolve(first);
      if (!first.suspect || this.#context.suspectsFirst()) return candidate;
      // The priority budget is spent, so requeue the file at normal priority.
      const row = 'key' in candidate.file ? findRow(this.#context.state.table, candidate.file) : -1;
      const turn = row < 0 ? 0 : this.#context.state.table.turnOf(row);
      this.#waiting.add({ ...first, suspect: false, turn });
    }
  }

  async #listForAWhile(): Promise<void> {
    const { clock } = this.#context;
    const untilMs = clock.nowMs() + SLICE_MS;
    while (!this.#isListed && clock.nowMs() < untilMs) {
      this.#isListed = this.#listing.next().done === true;
      await yieldToEventLoop();
    }
    this.#listFromMs = clock.nowMs() + SLICE_MS;
  }

  /** While the listing is incomplete, an unlisted file may still have higher priority. */
  #isDue(file: QueuedFile): boolean {
    if (this.#isListed) return true;
    this.#surelyDue ??= surelyDue(this.#context.state.table.turns(), DUE_EARLY);
    return this.#surelyDue(file);
  }

  *#list(): Generator<void, void> {
    const { disk, tallies, clock, state } = this.#context;
    const { table, findings } = state;
    for (const [number, tally] of tallies.entries()) {
      const pause = (): void => clock.sleepMs(LISTING_SETTLES_MS);
      const present = new PresentCopies(tally.node.root);
      let directory = '';
      let copy = 0;
      for (const file of listSealed(disk, tally, present, pause)) {
        const row = findRow(table, file);
        if (row >= 0) table.markSeen(row, true);
        if (dirname(file.relativePath) !== directory) {
          directory = dirname(file.relativePath);
          copy = this.#copies.add(`${number} ${directory}`);
        }
        const { tie, baseOffset } = file;
        const suspect = findings.size > 0 && findings.has(file.key.toString('hex'));
        const turn = row < 0 ? 0 : table.turnOf(row);
        this.#waiting.add({ suspect, turn, tie, copy, baseOffset });
        yield;
      }
      this.#context.onListed(tally, present);
    }
  }

  #resolve({ copy, suspect, baseOffset }: QueuedFile): Candidate {
    const name = this.#copies.get(copy);
    const blank = name.indexOf(' ');
    const tally = itemAt(this.#context.tallies, Number(name.slice(0, blank)));
    const directory = join(tally.node.root, name.slice(blank + 1));
    const path = join(directory, fileStem(baseOffset) + LOG_SUFFIX);
    try {
      const file = unlessMissing(() => this.#filesOf(copy, tally, directory).get(baseOffset));
      return { tally, path, suspect, file: file ?? GONE };
    } catch (error) {
      return { tally, path, suspect, file: { kind: 'failed', problem: toProblem(path, error) } };
    }
  }

  /** Caches the last listing, because a copy's files are usually checked consecutively. */
  #filesOf(copy: number, tally: NodeTally, directory: string): ReadonlyMap<bigint, SealedFile> {
    const nowMs = this.#context.clock.nowMs();
    if (this.#lastCopy?.copy !== copy || nowMs >= this.#lastCopy.untilMs) {
      const files = new Map(
        tally.files.ofDirectory(directory).files.map((file) => [file.baseOffset, file]),
      );
      this.#lastCopy = { copy, files, untilMs: nowMs + LISTING_TTL_MS };
    }
    return this.#lastCopy.files;
  }
}

/**
 * Yields every sealed file of a node. Counts the files in `tally` as it goes, and fills in the
 * remaining listing results at the end.
 *
 * @param present receives the copies that have a log file.
 * @param pause waits for in-flight changes to finish. Called once, only if problems were found.
 */
function* listSealed(
  disk: Disk,
  tally: NodeTally,
  present: PresentCopies,
  pause: () => void,
): Generator<SealedFile, void> {
  const { root } = tally.node;
  const problems: Problem[] = [];
  const oddCopies: CopyFiles[] = [];
  const unsealedFiles = { files: 0, bytes: 0, doubtful: 0 };
  try {
    for (const copy of copyFilesBelow(disk, root, problems)) {
      const unread = unreadFolderProblems(disk, copy);
      if (copy.problems.length + copy.strayPaths.length + unread.length > 0) oddCopies.push(copy);
      if (copy.logFiles.length > 0) present.add(copy.path);
      // The node may delete the directory during the listing.
      const listing = orProblem(copy.path, problems, () =>
        unlessMissing(() => tally.files.ofCopy(copy)),
      );
      if (!listing) continue;
      if (listing.unsealed) {
        unsealedFiles.files++;
        unsealedFiles.bytes += listing.unsealed.sizeBytes;
        if (!listing.unsealed.isActive) unsealedFiles.doubtful++;
      }
      for (const file of listing.files) {
        tally.filesKnown++;
        tally.bytesKnown += file.sizeBytes;
        yield file;
      }
    }
  } catch (error) {
    problems.push(toProblem(root, error));
  }
  tally.unsealed = unsealedFiles;
  if (problems.length + oddCopies.length > 0) pause();
  const obstacles = problems.filter(
    (problem) => problem.path === root || !wasDeleted(disk, problem),
  );
  tally.complete = obstacles.length === 0;
  tally.problems.push(...obstacles, ...oddCopies.flatMap((copy) => lastingProblems(disk, copy)));
}

/**
 * Whether a concurrent deletion explains the error. The path may have been recreated since, so
 * `ENOENT` is a real problem only for a dangling symbolic link.
 */
function wasDeleted(disk: Disk, { code, path }: Problem): boolean {
  const stat = unlessMissing(() => disk.lstat(path));
  return stat === null || (stat.kind !== 'link' && code === 'ENOENT');
}

/** The problems that persist in a second listing. A deletion in progress causes transient ones. */
function lastingProblems(disk: Disk, copy: CopyFiles): Problem[] {
  const now = orProblem(copy.path, [], () => listCopyFiles(disk, copy.path));
  const formerPaths = new Set(copy.problems.map(({ path }) => path));
  if (!now) return [];
  return [
    ...now.problems.filter(({ path }) => formerPaths.has(path)),
    ...strayFileProblems(checkStrayFiles(disk, now.strayPaths, now.fenced)),
    ...unreadFolderProblems(disk, now),
  ];
}

/** The folders in a copy that have log files. Neither the node nor `scrub` reads those files. */
function unreadFolderProblems(disk: Disk, copy: CopyFiles): Problem[] {
  if (!copy.hasFolders) return [];

  const coverage = new ScanCoverage(disk);
  coverage.addTarget(copy.path, true);
  coverage.addCopy(copy, false);
  return coverage.findUnread([], []).problems;
}
