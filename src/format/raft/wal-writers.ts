/*
 * Decides which member wrote a WAL record. Only a member's first record in each file has its uid. That record
 * declares a number, which the later ones use instead. No checksum covers the uid or the number.
 */

/** `ra` ends each uid with this many random characters. */
const RANDOM_UID_BYTES = 12;

/** Recognizes the uids of a node's members, even if they are corrupt. Two random uids share hardly any character. */
export class MemberUids {
  readonly #uids: readonly Buffer[];
  readonly #isFirstByte = new Uint8Array(256);
  readonly #isSecondByte = new Uint8Array(256);

  constructor(uids: Iterable<string>) {
    this.#uids = [...uids]
      .map((uid) => Buffer.from(uid))
      .filter(({ length }) => length >= RANDOM_UID_BYTES);
    for (const uid of this.#uids) {
      this.#isFirstByte[uid.readUInt8(0)] = 1;
      this.#isSecondByte[uid.readUInt8(1)] = 1;
    }
  }

  /**
   * The member whose uid starts at `at`, with at most one wrong byte.
   * Example: `MALACHM6O91R35A05P` is still recognized as `MALACHM6O9?R35A05P`, but `U1` is not as `U2`.
   */
  startingAt(bytes: Buffer, at: number): Buffer | undefined {
    // This runs for every byte of a corrupt region. One of the first two bytes must be right.
    const [first = 0, second = 0] = [bytes[at], bytes[at + 1]];
    if (!this.#isFirstByte[first] && !this.#isSecondByte[second]) return undefined;

    return nearestOf(this.#uids, bytes, at, 1);
  }

  /** The member whose uid has this length, and most of whose random characters match. A deleted member's uid resembles none. */
  resembling(uid: Buffer): Buffer | undefined {
    const candidates = this.#uids.filter(({ length }) => length === uid.length);
    return nearestOf(candidates, uid, 0, RANDOM_UID_BYTES / 2 - 1);
  }
}

/** The uid that is stored at `at`, or else the only one that differs from it in at most `tolerance` bytes. */
function nearestOf(
  uids: readonly Buffer[],
  bytes: Buffer,
  at: number,
  tolerance: number,
): Buffer | undefined {
  let nearest: Buffer | undefined;
  let nearMatches = 0;

  for (const uid of uids) {
    if (at + uid.length > bytes.length) continue;

    let wrongBytes = 0;
    for (let n = 0; n < uid.length && wrongBytes <= tolerance; n++) {
      if (uid[n] !== bytes[at + n]) wrongBytes++;
    }

    if (wrongBytes === 0) return uid;
    if (wrongBytes <= tolerance) [nearest, nearMatches] = [uid, nearMatches + 1];
  }

  return nearMatches === 1 ? nearest : undefined;
}

/**
 * The writers of one file. `ra` numbers them from 0 in the order of their first records, so counting those records
 * corrects a corrupt number. Example: the third one states 1. Trusting it would mix the records of two members.
 *
 * Corruption can hide a first record. The stated numbers then count, until one of them agrees with the count again.
 */
export class WalWriters {
  /** By number. `null` if two first records state the same one. */
  readonly #uids = new Map<number, string | null>();
  readonly #confirmed = new Set<number>();
  readonly #members: number;
  #count = 0;
  #isCountExact = true;

  /** @param members the number of members that the node has. */
  constructor(members: number) {
    this.#members = members;
  }

  /** Call it for bytes that belong to no intact record. */
  skipCorruption(): void {
    this.#isCountExact = false;
  }

  /** Takes a first record, and returns its writer's number. */
  declare(uid: string, stated: number): number {
    const counted = this.#count++;

    // A zeroed sector can end inside a header. Number 0 then belongs to a member whose first record it destroyed.
    const mayBeZeroed = !this.#isCountExact && stated === 0 && this.#members > 1;
    if (mayBeZeroed) return stated;

    this.#isCountExact ||= stated === counted;
    if (this.#isCountExact) {
      this.#uids.set(counted, uid);
      this.#confirmed.add(counted);
      return counted;
    }

    if (!this.#confirmed.has(stated)) this.#uids.set(stated, this.#uids.has(stated) ? null : uid);
    return stated;
  }

  /** `null` if the writer of this number is not known. */
  uidOf(writer: number): string | null {
    return this.#uids.get(writer) ?? null;
  }
}
