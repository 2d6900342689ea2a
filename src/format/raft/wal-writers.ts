/*
 * Decides which member wrote a WAL record. Only a member's first record in each file has its uid. That record
 * declares a number, which the later ones use instead. No checksum covers the uid or the number.
 */

/** `ra` ends each uid with this many random characters. */
const RANDOM_UID_BYTES = 12;

/**
 * The member whose uid starts at `at`. One wrong byte is tolerated, because two random uids never come that close.
 * Example: `MALACHM6O91R35A05P` is still recognized as `MALACHM6O9?R35A05P`, but `U1` is not as `U2`.
 */
export function findUid(uids: readonly Buffer[], bytes: Buffer, at: number): Buffer | undefined {
  let nearest: Buffer | undefined;
  let nearMatches = 0;

  for (const uid of uids) {
    if (uid.length < RANDOM_UID_BYTES || at + uid.length > bytes.length) continue;

    let wrongBytes = 0;
    for (let n = 0; n < uid.length && wrongBytes < 2; n++)
      if (uid[n] !== bytes[at + n]) wrongBytes++;

    if (wrongBytes === 0) return uid;
    if (wrongBytes === 1) [nearest, nearMatches] = [uid, nearMatches + 1];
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
