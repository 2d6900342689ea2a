import { basename } from 'node:path';
import { faultAt, type RaftFault } from '../../control-plane/raft/node-state.js';
import { entryKind } from '../../format/raft/log-files.js';
import { votersOf } from '../../format/raft/state-files.js';
import { elementsOf, entryTime } from '../../format/raft/term-access.js';
import { decodeTerm } from '../../format/raft/term.js';
import type { Member, MemberSink, MemberSnapshot } from './member-directory.js';

/**
 * Builds a member's log from its entries and finds what is wrong with it. Only elections and
 * membership changes are decoded, so this is safe for groups that store secrets.
 */
export class LogCheck implements MemberSink {
  readonly member: Member;
  hasWalEntries = false;
  /** The time of the last entry. Only recorded if `needsTime` is set, because it takes decoding. */
  writtenAt: bigint | null = null;
  needsTime = false;
  readonly #snapshot: MemberSnapshot;
  #changes: { readonly index: number; readonly voters: readonly string[] }[] = [];
  #file = '';
  #isInWal = false;
  /** Why the log is broken, if it is. */
  #cause: RaftFault | null = null;
  #hasOrigin: boolean;

  constructor(member: Member, snapshot: MemberSnapshot) {
    this.member = member;
    this.#snapshot = snapshot;
    this.#hasOrigin = member.log.base > 0;
  }

  /** The voters according to the log or the snapshot; `null` if neither has them. */
  get changedVoters(): readonly string[] | null {
    return this.#changes.at(-1)?.voters ?? this.#snapshot.voters;
  }

  enterFile(path: string): void {
    this.#file = path;
    this.#isInWal = path.endsWith('.wal');
  }

  add(index: number, term: number, bytes: Buffer, dropsEarlier: boolean): void {
    const { log, directory } = this.member;
    if (index <= log.lastIndex) this.#changes = this.#changes.filter((one) => one.index < index);
    log.add(index, term, bytes, dropsEarlier);
    this.hasWalEntries ||= this.#isInWal;
    this.#hasOrigin ||= index === 0 && term === 0;
    if (log.brokenAt !== null) {
      const reason = `the log has a gap at entry ${log.brokenAt}, found in ${basename(this.#file)}`;
      this.#cause ??= faultAt(directory, reason);
      return;
    }
    this.#cause = null;
    if (index <= log.base) return;
    if (this.needsTime) this.writtenAt = entryTime(bytes);
    if (entryKind(bytes) === 'membership')
      this.#changes.push({ index, voters: votersOf(elementsOf(decodeTerm(bytes))[2]) });
  }

  addCorrupt(index: number, fault: RaftFault): void {
    const { log } = this.member;
    if (log.brokenAt === null || index <= log.brokenAt) this.#cause = fault;
    log.addCorrupt(index);
    this.member.hasTornEntries = true;
  }

  /** Why entries are missing from the middle of the log; `null` if none are. */
  gapFault(): RaftFault | null {
    return this.member.log.brokenAt === null ? null : (this.#snapshot.skipped[0] ?? this.#cause);
  }

  /** Why entries are missing from the end of the log; `null` if none are known to be. */
  endFault(): RaftFault | null {
    const { directory, log, applied } = this.member;
    if (log.lastIndex >= applied) return null;
    const suspects = this.#file === '' ? '' : `. Check ${basename(this.#file)} and meta.dets`;
    const reason = `the log ends at entry ${log.lastIndex}, but entry ${applied} was applied`;
    return this.#snapshot.skipped[0] ?? faultAt(directory, reason + suspects);
  }

  /** `ra` starts every log with an entry 0, and refuses a log that has lost it. */
  originFault(): RaftFault | null {
    const { directory, log } = this.member;
    return this.#hasOrigin || log.lastIndex === 0
      ? null
      : faultAt(directory, 'the first entry of the log is missing');
  }
}
