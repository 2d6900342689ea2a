/*
 * The warnings about doubtful seals. Text output, `--json` and the library all deliver these texts. They only explain:
 * `authorize` and `refuseTruncation` decide what is refused.
 */
import { namesText } from '../basics/counting.js';
import { similarNames } from '../basics/nearest.js';
import type { JsonNode } from '../json/json-node.js';

export const UNDECIDED_CAUSES = ['unreadable', 'unmounted', 'unread', 'sizes_only'] as const;

/** A segment in which a majority may exceed the seal, but the records of some of its copies are not known. */
export interface UndecidedSeal {
  readonly segment: string;
  /** A copy is unreadable, a log directory is empty, a saved batch has not read a copy, or an inventory has only sizes. */
  readonly cause: (typeof UNDECIDED_CAUSES)[number];
  /** With `sizes_only`: the nodes whose copies may exceed the seal. Absent in batches of 0.14.0. */
  readonly nodes?: readonly string[];
}

/** The findings of a batch, a diagnosis or a plan. Each key is absent if it would be empty. */
export interface SealFindings {
  /** The segments in which a majority of the replicas has records beyond the seal, or must be presumed to. */
  readonly exceededSeals?: readonly string[] | undefined;
  readonly undecidedSeals?: readonly UndecidedSeal[] | undefined;
}

/** Returns the reason for which each segment is in `exceededSeals`. */
export function evidenceBySegment({
  exceededSeals = [],
  undecidedSeals = [],
}: SealFindings): Map<string, UndecidedSeal['cause'] | 'records'> {
  const causes = new Map(undecidedSeals.map(({ segment, cause }) => [segment, cause]));
  return new Map(exceededSeals.map((segment) => [segment, causes.get(segment) ?? 'records']));
}

const EXCEEDED_TEXT = {
  records: (segments: string) =>
    `a majority of the replicas of ${segments} has records beyond the seal, so they may have been acknowledged. The seal removes them from every replica. Check that the metadata is current and correct`,
  unreadable: (segments: string) =>
    `the records beyond the seal of ${segments} may have been acknowledged, because an unreadable copy could complete a majority. Fix the read error first`,
  unmounted: (segments: string) =>
    `the records beyond the seal of ${segments} may have been acknowledged, because a replica's log directory is empty, and its copy could complete a majority. Check that its volume is mounted`,
  unread: (segments: string) =>
    `the records beyond the seal of ${segments} may have been acknowledged, because a copy that was not read could complete a majority`,
  sizes_only: (segments: string) =>
    `a majority of the copies of ${segments} is larger than its seal, and may have acknowledged records beyond it. Sizes cannot decide that, so settle refuses each copy that has such a record. First plan again with inventories that were taken with --records`,
};

export function sealWarnings(findings: SealFindings): string[] {
  const groups = Map.groupBy([...evidenceBySegment(findings)], ([, evidence]) => evidence);
  return [...groups].map(([evidence, entries]) =>
    EXCEEDED_TEXT[evidence](namesText(entries.map(([segment]) => segment))),
  );
}

/**
 * For a repair that `--trust-metadata` allows to truncate such records.
 *
 * @param isSeen whether the records were seen on a majority.
 */
export function confirmedLossText(segment: string, isSeen: boolean): string {
  const finding = EXCEEDED_TEXT[isSeen ? 'records' : 'unread'](segment);
  return `${finding}. To export them from the quarantine afterwards, see "malachi explain replay"`;
}

/** The same warnings, for a page of text. */
export function sealWarningSentences(findings: SealFindings): string[] {
  return sealWarnings(findings).map((text) => `WARNING: ${text}.`);
}

/** For a diagnosis, whose reader may be about to start a node. */
export function diagnosedSealSentences(findings: SealFindings): string[] {
  if (!findings.exceededSeals) return [];
  const risk =
    'While all replicas of such a segment run, the server can truncate those records without a backup.';
  return [...sealWarningSentences(findings), risk];
}

const NEEDS_CONFIRMATION = 'Until then, its seal is refused unless the volumes confirm it';

/** Collects the warnings about the seal times of one file. Each key is reported once, where it first occurs. */
export class SealTimeWarnings {
  /** `null` for a key that is harmless. A file can have the same unknown key a million times. */
  readonly #byKey = new Map<string, string | null>();

  get texts(): string[] {
    return [...this.#byKey.values()].filter((text) => text !== null);
  }

  addUnreadable(segment: JsonNode): void {
    if (this.#byKey.has('sealed_at')) return;
    const { message } = segment
      .field('sealed_at')
      .error('milliseconds since 1970 or a date such as "2026-09-21T14:13:20Z"');
    this.#byKey.set('sealed_at', `${message}. Correct each such sealed_at. ${NEEDS_CONFIRMATION}`);
  }

  /**
   * @param segment a sealed segment without `sealed_at`.
   * @returns whether one of the keys is a misspelling of `sealed_at`.
   */
  addMisspelled(segment: JsonNode, unknownKeys: readonly string[]): boolean {
    for (const key of unknownKeys) {
      if (this.#byKey.has(key)) continue;
      const text = `${segment.place}: the key ${JSON.stringify(key)} is unknown. If it is the time of the seal, rename each such key to sealed_at. ${NEEDS_CONFIRMATION}`;
      this.#byKey.set(key, resemblesSealedAt(key) ? text : null);
    }
    return unknownKeys.some((key) => this.#byKey.get(key) !== null);
  }
}

/**
 * The server adds keys, so most unknown keys are no mistake. `sealedAt`, `seald_at` and `sealed_at_ms` are.
 * The names of all times end in `_at`, so the rest must be similar too: `created_at` is only three edits away.
 */
function resemblesSealedAt(key: string): boolean {
  const isLike = (name: string, other: string): boolean => similarNames(name, [other]).length > 0;
  return isLike('sealed_at', key) && isLike('sealed', key.replace(/[\s_-]?at$/i, ''));
}
