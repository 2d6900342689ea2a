import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { Md5 } from '../../format/digest/md5.js';
import type { ComparedFile, CopyStatus, UnreadStretch } from '../../policy/compare-verdict.js';
import type { Stretch } from '../../policy/holdings/stretches.js';
import { joined } from '../../policy/holdings/stretches.js';
import { isDoubtful } from '../../policy/holdings/doubtful.js';
import type { Run } from '../../policy/repair/catalogue.js';
import { endOf } from '../../policy/repair/catalogue.js';
import type { ScannedLogFile } from '../../policy/seal-decision.js';
import type { SegmentGap } from '../../policy/segment-gaps.js';
import { extentOf, GapFinder, NOT_LOOKED_FOR } from '../../policy/segment-gaps.js';
import type { CopyFiles, LogFile } from '../copies/copy-files.js';
import { isWithoutLog, listCopyFiles, unfinishedIn } from '../copies/copy-files.js';
import { readSettled } from '../copies/settled-marker.js';
import type { Problem } from '../work/problem.js';
import { toProblem } from '../work/problem.js';
import type { CopyReading } from './copy-reading.js';
import { unreadable } from './copy-reading.js';
import type { CopyFileReading } from './read-copy-file.js';
import { isDamage } from '../../format/scan/tail.js';

const MOST_LOOKS_AGAIN = 5;

/** One copy on the way. */
export class CopyInReading {
  readonly path: string;
  readonly runs: Run[] = [];
  /** Of the valid prefixes so far; the same object for copies that were the same so far. */
  digest: Md5 | null = null;
  /** Of its directory; `null` if that cannot be listed. */
  identity: string | null = null;
  readonly #disk: Disk;
  readonly #listing: CopyFiles | null;
  readonly #files: ComparedFile[] = [];
  readonly #scanned: ScannedLogFile[] = [];
  readonly #gaps: SegmentGap[] = [];
  readonly #filled: Stretch[] = [];
  readonly #finder: GapFinder;
  #problems: readonly Problem[];
  #status: CopyStatus = 'ok';
  #trailing = 0;
  #behindDamage: UnreadStretch[] = [];
  #nextOffset: bigint | null = null;
  #failed = false;
  #looksAgain = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
    this.#finder = new GapFinder(basename(path));
    this.#problems = [];
    this.#listing = this.#list();
    if (this.#listing?.logFiles.length === 0) this.#status = 'empty';
  }

  #list(): CopyFiles | null {
    try {
      const listing = listCopyFiles(this.#disk, this.path);
      this.identity = this.#disk.stat(this.path).identity;
      this.#problems = listing.problems;
      this.#failed = !listing.problems.every(isWithoutLog);
      return listing;
    } catch (error) {
      this.fail(toProblem(this.path, error));
      return null;
    }
  }

  fileAt(at: number): LogFile | undefined {
    return this.#failed ? undefined : this.#listing?.logFiles[at];
  }

  /** Whether a file that was written to is worth another look: a few for each copy. */
  isLookedAtAgain(): boolean {
    return this.#looksAgain++ < MOST_LOOKS_AGAIN;
  }

  fail(problem: Problem): void {
    this.#failed = true;
    this.#problems = [problem];
    this.runs.length = 0;
  }

  add(at: number, read: CopyFileReading): void {
    const { file, scanned, badIndex, digest, trailing, runs } = read;
    const { baseOffset, size: fileBytes, valid: validBytes, records } = file;
    const damage = damageOf(scanned);
    const namedEnd = this.fileAt(at)?.sealed === true ? read.namedEnd : null;
    this.#files.push(namedEnd === null ? file : { ...file, namedEnd });
    for (const stretch of read.filled) this.#filled.push(stretch);
    this.#scanned.push(scanned);
    // A sidecar that is bad must not hide a later file's damage: it costs no record.
    if (!isDamage(this.#status)) this.#status = damage ?? (badIndex ? 'bad_index' : this.#status);
    this.digest = digest;
    this.#trailing += trailing;
    for (const run of runs) this.runs.push(run);
    this.#nextOffset = baseOffset + BigInt(records);
    // Of its log, a node recovers the last file alone.
    const isLast = this.fileAt(at + 1) === undefined;
    const discarded = isLast && damage === 'torn' && this.fileAt(at)?.sealed !== true;
    for (const doubtful of [false, true]) {
      const alike = runs.filter((run) => isDoubtful(run, read.viewBytes) === doubtful);
      for (const found of foundFrom(this.#nextOffset, alike)) {
        this.#behindDamage.push({ ...found, discarded, doubtful });
      }
    }
    const extent = extentOf({
      path: this.fileAt(at)?.path ?? '',
      baseOffset,
      nextOffset: this.#nextOffset,
      fileBytes,
      validBytes,
      format: scanned.format,
      beyond: damage === null ? null : NOT_LOOKED_FOR,
    });
    const gap = this.#finder.next(extent);
    if (gap) this.#gaps.push(gap);
  }

  reading(): CopyReading {
    if (this.#failed || !this.#listing) return unreadable(this.#problems);
    const files = this.#files;
    const facts = {
      status: this.#status,
      fenced: this.#listing.fenced,
      records: sum(files, ({ records }) => records),
      bytes: sum(files, ({ valid, logicalBytes = valid }) => logicalBytes),
      firstOffset: files[0]?.baseOffset ?? null,
      nextOffset: this.#nextOffset,
      gaps: this.#gaps,
      digest: (this.digest ?? new Md5()).copy().digest(),
      trailing: this.#trailing,
      files,
      ...(this.#filled.length > 0 && { filled: joined(this.#filled) }),
      ...(this.#behindDamage.length > 0 && { behindDamage: this.#behindDamage }),
    };
    try {
      const claim = readSettled(this.#disk, this.#listing);
      const markers = { ...claim, ...unfinishedIn(this.#listing) };
      return { facts, problems: this.#problems, scanned: this.#scanned, ...markers };
    } catch (error) {
      return unreadable([toProblem(this.path, error)]);
    }
  }
}

function sum(files: readonly ComparedFile[], size: (file: ComparedFile) => number): number {
  return files.reduce((total, file) => total + size(file), 0);
}

/** Offsets of the records that were only found behind damage, from one on. */
function foundFrom(next: bigint, runs: readonly Run[]): Stretch[] {
  const found = runs.filter((run) => !run.chain && endOf(run) > next);
  return joined(
    found.map((run) => {
      const first = run.firstOffset > next ? run.firstOffset : next;
      return { first, last: endOf(run) - 1n };
    }),
  );
}

/** What verification calls damage; `null` for a sound file. */
export function damageOf({ classification }: ScannedLogFile): 'torn' | 'rot' | null {
  return isDamage(classification) ? classification : null;
}
