import type { Steps } from '../../basics/steps.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { isMissing } from '../../disk/durable.js';
import { StorageError } from '../../errors.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ScrubFinding } from '../../policy/scrub/finding.js';
import { isSameFinding } from '../../policy/scrub/finding.js';
import type { Baseline, SealedScan } from '../../policy/scrub/judge.js';
import { judgeScan } from '../../policy/scrub/judge.js';
import { sidecarPath } from '../reading/check-index.js';
import type { Problem } from '../work/problem.js';
import { toProblem } from '../work/problem.js';
import type { DueEnd } from '../../policy/scrub/shortfall.js';
import { BriefSource } from './brief-source.js';
import type { Clock } from './clock.js';
import { scanSealedFile } from './scan-sealed-file.js';
import type { SealedFile, SealedFiles } from './sealed-files.js';
import { lastChange, sleepSince } from './still.js';

/** What a writer is in the middle of is over by the second look. */
const SECOND_LOOK_AFTER_MS = 20;
/** What the system says when the medium is at fault, and not the permission or the process. */
const MEDIUM_CODES = new Set(['EIO', 'EBADMSG', 'EUCLEAN', 'EREMOTEIO', 'ENODATA']);

export interface CheckContext {
  /** Reads at a pace. */
  readonly disk: Disk;
  readonly kernel: FrameKernel;
  readonly clock: Clock;
}

export type SkipReason = 'growing' | 'gone';

export type Unchecked =
  | { readonly kind: 'skipped'; readonly reason: SkipReason }
  /** It could not be looked at, and nothing is known of its bytes. */
  | { readonly kind: 'failed'; readonly problem: Problem };

export type Checked =
  | Unchecked
  | {
      readonly kind: 'checked';
      readonly findings: readonly ScrubFinding[];
      /** `null` if it could not be read to its end. */
      readonly scan: SealedScan | null;
      /** Why it could not be. */
      readonly problem: Problem | null;
    };

/**
 * Checks one sealed file of a node that may be running. Before anything is called a finding, the directory is looked
 * at again and the file is read again: what a writer touches meanwhile is none. Yields the position reached.
 */
export function* checkSealedFile(
  context: CheckContext,
  sealed: SealedFiles,
  file: SealedFile,
  baseline: Baseline | null,
): Steps<Checked> {
  const { disk, clock } = context;
  const first = yield* look(context, sealed, file, baseline);
  if (first.kind === 'skipped' || first.kind === 'failed') return first;
  if (first.kind === 'read' && first.findings.length === 0) return sound(first.scan);

  const isShort = first.findings.some(({ kind }) => kind === 'short');
  const changeBefore = isShort ? lastChange(disk, file.path) : null;
  if (changeBefore !== null) yield* sleepSince(clock, changeBefore);
  clock.sleepMs(SECOND_LOOK_AFTER_MS);
  const again = sealed.lookAgain(file);
  if (!again) return { kind: 'skipped', reason: 'gone' };
  if (!again.copy.equals(file.copy)) return { kind: 'skipped', reason: 'growing' };
  const second = yield* look(context, sealed, again, baseline);
  if (second.kind === 'skipped' || second.kind === 'failed') return second;
  const isStill = !isShort || lastChange(disk, file.path) === changeBefore;
  if (first.stamp !== second.stamp || !isStill) return { kind: 'skipped', reason: 'growing' };
  if (first.kind === 'unreadable' && second.kind === 'unreadable') return unreadable(second);

  // What stands next to the file may have come or gone, and says nothing of its bytes.
  const steady = (look: Look & { readonly findings: readonly ScrubFinding[] }) =>
    look.findings.filter(({ kind }) => kind !== 'gaps' && kind !== 'short');
  if (first.kind === 'read' && second.kind === 'read') {
    const isSame =
      first.scan.digest.equals(second.scan.digest) &&
      isSameList(steady(first), steady(second)) &&
      first.scan.classification === second.scan.classification;
    if (isSame) {
      const stillNext = sealed.lookAgain(file)?.next?.path === again.next?.path;
      const findings = stillNext
        ? second.findings.filter(({ kind }) => kind !== 'short' || isShort)
        : steady(second);
      return { kind: 'checked', findings, scan: second.scan, problem: null };
    }
  }
  const detail = `two reads differ: ${tell(first)}; then ${tell(second)}`;
  const finding = { kind: 'unstable', position: null, offset: null, detail } as const;
  return { kind: 'checked', findings: [finding], scan: null, problem: null };
}

function sound(scan: SealedScan): Checked {
  return { kind: 'checked', findings: [], scan, problem: null };
}

function unreadable({ finding, problem }: Look & { readonly kind: 'unreadable' }): Checked {
  return { kind: 'checked', findings: [finding], scan: null, problem };
}

function isSameList(a: readonly ScrubFinding[], b: readonly ScrubFinding[]): boolean {
  return (
    a.length === b.length &&
    a.every((one, at) => {
      const other = b[at];
      return other !== undefined && isSameFinding(one, other);
    })
  );
}

function tell(look: Look): string {
  if (look.kind !== 'read') return look.kind;
  return (
    look.findings.map(({ kind, position }) => `${kind} at ${position ?? '?'}`).join(', ') || 'sound'
  );
}

type Look =
  | (Checked & { readonly kind: 'skipped' | 'failed' })
  | {
      readonly kind: 'read';
      readonly findings: readonly ScrubFinding[];
      readonly scan: SealedScan;
      /** Tells a file that was written to, or took the place of another, as far as its times do. */
      readonly stamp: string;
    }
  | {
      readonly kind: 'unreadable';
      readonly finding: ScrubFinding;
      readonly findings: readonly ScrubFinding[];
      readonly problem: Problem;
      readonly stamp: string;
    };

function* look(
  { disk, kernel }: CheckContext,
  { names }: SealedFiles,
  file: SealedFile,
  baseline: Baseline | null,
): Steps<Look> {
  let reached = 0;
  let stampBefore = '';
  try {
    stampBefore = stampOf(disk, file);
    const source = new BriefSource(disk, file.path);
    const steps = scanSealedFile(disk, source, file, kernel, baseline?.validBytes ?? 0);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      reached = step.value;
      yield reached;
    }
    const scan = step.value;
    const stamp = stampOf(disk, file);
    // A path can lead to another file from one call to the next.
    if (stamp !== stampBefore || source.opened.identity !== identityOf(stamp)) {
      return { kind: 'skipped', reason: 'growing' };
    }
    const due = file.due ?? endByNext(names.startOfNext(file.segment));
    const findings = judgeScan(scan, baseline, due, file.marked);
    return { kind: 'read', findings, scan, stamp };
  } catch (error) {
    if (isMissing(error)) return { kind: 'skipped', reason: 'gone' };
    if (!(error instanceof StorageError)) throw error;
    if (error.code === 'ECHANGED') return { kind: 'skipped', reason: 'growing' };
    const problem = toProblem(file.path, error);
    if (!MEDIUM_CODES.has(error.code)) return { kind: 'failed', problem };
    const finding = {
      kind: 'unreadable',
      position: reached,
      offset: null,
      detail: `${error.code} when it is read, at this byte or less than 1 MiB behind it`,
    } as const;
    return { kind: 'unreadable', finding, findings: [finding], problem, stamp: stampBefore };
  }
}

function endByNext(endOffset: bigint | null): DueEnd | null {
  return endOffset === null ? null : { kind: 'next_segment', endOffset };
}

function stampOf(disk: Disk, file: SealedFile): string {
  const of = ({ identity, size, mtimeNs }: FileStat): string => `${identity} ${size} ${mtimeNs}`;
  const log = of(disk.stat(file.path));
  if (!file.indexed) return log;
  try {
    return `${log} ${of(disk.stat(sidecarPath(file.path)))}`;
  } catch (error) {
    if (isMissing(error)) return `${log} none`;
    throw error;
  }
}

function identityOf(stamp: string): string {
  return stamp.slice(0, stamp.indexOf(' '));
}
