/*
 * The warnings about doubtful seals. Text output, `--json` and the library all deliver these texts. They only explain:
 * `authorize` decides whether a seal is refused.
 */
import { namesText } from '../basics/counting.js';
import { similarNames } from '../basics/nearest.js';
import type { JsonNode } from './json-node.js';

/** @param findings of a batch, a diagnosis or a plan. */
export function sealWarnings({
  exceededSeals,
}: {
  readonly exceededSeals?: readonly string[] | undefined;
}): string[] {
  if (!exceededSeals) return [];
  return [
    `a majority of the replicas of ${namesText(exceededSeals)} has records beyond the seal, so they may have been acknowledged. The seal removes them from every replica. Check that the metadata is current and correct`,
  ];
}

/** The same warnings, for a page of text. */
export function sealWarningSentences(findings: Parameters<typeof sealWarnings>[0]): string[] {
  return sealWarnings(findings).map((text) => `WARNING: ${text}.`);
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
