/*
 * `malachi scrub` verifies sealed files at a limited read rate while the nodes run. A state file
 * stores each file's digest, last check and open findings, so successive runs continue the pass and
 * detect changed content. Files with open findings go first, then the least recently checked.
 */
import { join, relative, resolve } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { createKernel } from '../../format/kernel/create-kernel.js';
import { keyOfPath } from '../../policy/scrub/file-key.js';
import { keepOpen } from '../../policy/scrub/open-finding.js';
import { MAX_READ_BYTES, RateLimiter } from '../../policy/scrub/rate-limiter.js';
import { countCheck, NO_COUNTERS, type NodeCounters } from '../../policy/scrub/counters.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { yieldToEventLoop, nextEventLoopTurn } from '../../engine/runtime/event-loop.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { forwardOnly, withProgress, type Progress } from '../../engine/runtime/progress.js';
import { recordAbsences } from './absent-copies.js';
import {
  GROWING,
  type CheckContext,
  type CheckOutcome,
  type Unchecked,
  type CheckedFile,
} from './check-sealed-file.js';
import type { Clock } from './clock.js';
import { NodeTally } from './node-tally.js';
import { checkOutputFile } from './output-file.js';
import { IntentionalChanges } from './intentional-changes.js';
import { pacedDisk } from './paced-disk.js';
import { buildScrubResult, type ScrubResult, type SkippedFile } from './scrub-result.js';
import { knownRow } from './known-row.js';
import { SealedFiles, type SealedFile } from './sealed-files.js';
import { StateStore } from './state-store.js';
import { ScrubScheduler, type Candidate } from './scheduler.js';
import { invalidatesBaseline } from '../../policy/segment/findings/in-sealed-file.js';
import type { FileRow } from '../../policy/scrub/file-table.js';

/** Per-run budget for prioritizing files with open findings, so that other files do not starve. */
const SUSPECT_BYTES = 1 << 30;
/** The read window shrinks at low rates, because signals are handled only between windows. */
const MIN_WINDOW_BYTES = 65536;
const READS_PER_WINDOW = 8;

export interface ScrubRequest {
  readonly nodes: readonly NodeRoot[];
  readonly snapshot: Snapshot | null;
  /** The snapshot is at least as new as this time, in epoch milliseconds. Without it, no absent copy becomes a finding. */
  readonly metadataMs?: number | null;
  /** Why the snapshot may lack sealed segments. They become errors of the result. */
  readonly metadataProblems?: readonly Problem[];
  readonly statePath: string;
  readonly bytesPerSecond: number;
  /** `null` for no time limit. */
  readonly maxTimeMs: number | null;
  readonly goalSeconds: number;
  /** Absolute paths of files or directories whose current content becomes the new baseline. */
  readonly accept: readonly string[];
  /** The quarantine used by `settle`, `repair` and `recover`, if known. */
  readonly quarantine?: string | undefined;
  readonly ignoreFormat: boolean;
  readonly clock: Clock;
  readonly progress: Progress | undefined;
}

/** One scrub run. Never modifies the log directories. */
export class ScrubRun {
  readonly #disk: Disk;
  readonly #request: ScrubRequest;
  readonly #store: StateStore;
  readonly #tallies: readonly NodeTally[];
  readonly #check: CheckContext;
  readonly #intentionalChanges: IntentionalChanges;
  readonly #startedMs: number;
  readonly #startedAt: number;
  readonly #skips: SkippedFile[] = [];
  readonly #scheduler: ScrubScheduler;
  #checks = 0;
  #suspectBytes = 0;
  #complete = false;

  /**
   * @throws InvalidInputError for invalid nodes.
   * @throws RefusedError `ELOCKED` if another run has locked the state file.
   */
  constructor(disk: Disk, request: ScrubRequest) {
    const { nodes, clock, snapshot, statePath, bytesPerSecond } = request;
    checkNodeRoots(disk, nodes, request);
    checkOutputFile(disk, statePath, nodes);
    this.#disk = disk;
    this.#request = request;
    this.#startedMs = clock.wallMs();
    this.#startedAt = clock.nowMs();
    const pace = new RateLimiter(bytesPerSecond);
    const windowBytes = Math.max(MIN_WINDOW_BYTES, pace.pieceBytes * READS_PER_WINDOW);
    const kernel = createKernel(Math.min(MAX_READ_BYTES, windowBytes));
    this.#check = { disk: pacedDisk(disk, pace, clock), kernel, clock };
    this.#intentionalChanges = new IntentionalChanges(disk, request.quarantine ?? null);
    this.#store = StateStore.open(disk, statePath, clock);
    const { table } = this.#store.state;
    this.#tallies = nodes.map(
      (node) => new NodeTally(new SealedFiles(disk, node, snapshot, table)),
    );
    this.#scheduler = new ScrubScheduler({
      disk,
      clock,
      tallies: this.#tallies,
      state: this.#store.state,
      suspectsFirst: () => this.#suspectBytes < SUSPECT_BYTES,
      onListed: (tally, present) => {
        if (tally.mayForget) this.#closeGone(tally.node);
        const times = { nowMs: clock.wallMs(), metadataMs: request.metadataMs ?? null };
        recordAbsences(disk, this.#store.state, tally, present, times);
      },
    });
  }

  /** Checks files until all have been visited or the time limit expires. */
  async work(): Promise<void> {
    const { progress } = this.#request;
    await withProgress(progress, null, 'bytes', async () => {
      let isTotalKnown = false;
      while (!this.#isTimeOver()) {
        const candidate = await this.#scheduler.next();
        if (!isTotalKnown && this.#scheduler.isListed) {
          isTotalKnown = true;
          progress?.know(sumOf(this.#tallies, ({ bytesKnown }) => bytesKnown));
        }
        this.#complete = candidate === null;
        if (!candidate || !(await this.#process(candidate))) return;
      }
    });
    for (const tally of this.#tallies) this.#countSuccess(tally);
  }

  /** Saves the state and releases its lock. Safe to call twice. */
  close(): void {
    const { table } = this.#store.state;
    const nodeIds = new Set(this.#tallies.filter((one) => one.mayForget).map(({ id }) => id));
    table.filter((row) => table.isSeen(row) || !nodeIds.has(table.get(row).node));
    try {
      this.#store.save();
    } finally {
      this.#store.close();
    }
  }

  result(): ScrubResult {
    const { statePath, bytesPerSecond, goalSeconds, clock } = this.#request;
    const result = buildScrubResult(this.#store, {
      startedMs: this.#startedMs,
      elapsedMs: clock.nowMs() - this.#startedAt,
      endedMs: clock.wallMs(),
      complete: this.#complete,
      tallies: this.#tallies,
      skipped: this.#skips,
      statePath,
      bytesPerSecond,
      goalSeconds,
    });
    const { metadataProblems = [] } = this.#request;
    return { ...result, errors: [...metadataProblems, ...result.errors] };
  }

  /** The node's cumulative counters across all runs. */
  counters(node: string): NodeCounters {
    return this.#store.state.counters.get(node) ?? NO_COUNTERS;
  }

  /**
   * Closes the findings of deleted files. Findings of unlisted files that still exist stay open.
   */
  #closeGone({ node, root }: NodeRoot): void {
    const { table, findings } = this.#store.state;
    for (const [key, [first]] of findings) {
      if (first?.node !== node) continue;
      const row = table.find(Buffer.from(key, 'hex'));
      if (row >= 0 && table.isSeen(row)) continue;
      if (!pathExists(this.#disk, join(root, first.path))) findings.delete(key);
    }
  }

  /** @returns false if the time limit expired during the check. */
  async #process(candidate: Candidate): Promise<boolean> {
    const { tally, file, suspect } = candidate;
    if ('kind' in file) {
      this.#checks++;
      this.#recordSkip(candidate, file);
      return true;
    }
    const outcome = await this.#checkOne(tally, file);
    if (!outcome) return false;
    this.#checks++;
    if (suspect) this.#suspectBytes += file.sizeBytes;
    if (outcome.kind === 'checked') this.#recordResult(tally, file, outcome);
    else this.#recordSkip(candidate, outcome);
    return true;
  }

  /** @returns `null` if the time limit expired during the check. */
  async #checkOne({ files }: NodeTally, file: SealedFile): Promise<CheckOutcome | null> {
    const advance = forwardOnly(file.sizeBytes, (bytes) => this.#request.progress?.advance(bytes));
    const oldRow = knownRow(this.#store.state.table, file);
    const path = resolve(file.path);
    const isAccepted = this.#request.accept.some(
      (place) => path === place || path.startsWith(`${place}/`),
    );
    const baseline =
      !isAccepted && oldRow && oldRow.validBytes !== null
        ? { validBytes: oldRow.validBytes, digest: oldRow.digest }
        : null;
    const goodMs = oldRow?.goodMs ?? null;
    const steps = this.#intentionalChanges.check(this.#check, files, file, { baseline, goodMs });
    for (;;) {
      const step = steps.next();
      if (step.done === true) {
        advance(file.sizeBytes);
        await nextEventLoopTurn();
        return step.value;
      }
      advance(step.value);
      await yieldToEventLoop();
      if (this.#isTimeOver()) {
        steps.return(GROWING);
        return null;
      }
    }
  }

  /** Records a skipped or failed check. The file is retried in the next run. */
  #recordSkip({ tally, path, file }: Candidate, outcome: Unchecked): void {
    if (outcome.kind === 'failed') {
      tally.problems.push(outcome.problem);
      return;
    }
    this.#skips.push({ path, reason: outcome.reason });
    if (outcome.reason === 'growing') return;
    const { node, root } = tally.node;
    const key = keyOfPath(node, relative(root, path));
    if (!key) return;
    const { table } = this.#store.state;
    const row = table.find(key);
    if (row >= 0) table.markSeen(row, false);
    tally.filesKnown--;
    if (!('kind' in file)) tally.bytesKnown -= file.sizeBytes;
    const counters = this.counters(node);
    this.#store.append({ row: null, key: key.toString('hex'), node, counters, findings: [] });
  }

  /** Records a file's result in the state and the journal. */
  #recordResult(tally: NodeTally, file: SealedFile, outcome: CheckedFile): void {
    const { table, findings } = this.#store.state;
    const key = file.key.toString('hex');
    const node = tally.node.node;
    const formerFindings = findings.get(key) ?? [];
    if (outcome.problem) tally.problems.push(outcome.problem);
    tally.filesChecked++;
    tally.bytesChecked += file.sizeBytes;
    const nowMs = this.#request.clock.wallMs();
    const oldRow = knownRow(table, file);
    const ofFile = {
      node,
      path: file.relativePath,
      segment: file.segment,
      lastSeenGood: oldRow?.goodMs ?? null,
    };
    const openFindings = keepOpen(ofFile, outcome.findings, formerFindings, nowMs);
    const newRow = rowAfter(file, tally.id, oldRow, outcome, { nowMs, turn: table.nextTurn() });
    const row = table.set(file.key, newRow);
    table.markSeen(row, true);
    this.#store.append({
      row: table.rowBytes(row).toString('base64'),
      key,
      node,
      counters: countCheck(this.counters(node), file.sizeBytes, openFindings, formerFindings),
      findings: openFindings,
    });
  }

  #countSuccess({ node: { node }, problems, filesKnown }: NodeTally): void {
    if (problems.length > 0 || filesKnown === 0) return;
    const lastSuccessMs = this.#request.clock.wallMs();
    this.#store.state.counters.set(node, { ...this.counters(node), lastSuccessMs });
  }

  /** The first file ignores the time limit. Otherwise one large file could block every run. */
  #isTimeOver(): boolean {
    const { maxTimeMs, clock } = this.#request;
    return maxTimeMs !== null && this.#checks > 0 && clock.nowMs() - this.#startedAt >= maxTimeMs;
  }
}

const NO_DIGEST = Buffer.alloc(32);

/**
 * Builds a file's state row after a check. Corrupt or changed content never replaces the last known
 * good baseline.
 */
function rowAfter(
  file: SealedFile,
  node: number,
  oldRow: FileRow | null,
  { findings, facts }: CheckedFile,
  { nowMs, turn }: { readonly nowMs: number; readonly turn: number },
): FileRow {
  const baseline =
    facts && !findings.some(invalidatesBaseline)
      ? { digest: facts.digest, validBytes: facts.file.validBytes }
      : { digest: oldRow?.digest ?? NO_DIGEST, validBytes: oldRow?.validBytes ?? null };
  const goodMs = findings.length === 0 ? nowMs : (oldRow?.goodMs ?? null);
  return { ...baseline, checkedMs: nowMs, goodMs, copy: file.copy, turn, node };
}
