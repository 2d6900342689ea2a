/*
 * Sources can hold different histories of one segment name: replicas diverge after a failover, and
 * a name is reused after its segment is deleted. Only the operator can choose (`--prefer`). The
 * choice covers a whole history, so a rejected source contributes nothing from the offset where it
 * diverges until it agrees with the chosen history again.
 *
 * Example: n1 and n2 differ at offsets 8 and 9, and only n2 has offset 10. With n1 preferred, offset 10 is
 * discarded too. Appending it to n1's records would create a sequence that no node ever served.
 */
import { itemAt } from '../../../basics/lists.js';
import {
  chooseVersions,
  preferredVersion,
  type ChosenSpan,
  type Span,
  type VersionOutline,
} from '../model/choice.js';
import { filesOf, sourceOf, isRejectedIn, ownerOf, type Outline } from '../model/outline.js';

export interface HistoryChoice {
  readonly prefer: string | null;
  readonly isActive: boolean;
  /** Sources that may hold an earlier segment of the same name. */
  readonly suspects: ReadonlySet<number>;
}

export interface ChosenHistory<V> {
  /** The input outline, with `rejectedFrom` set on each rejected source. */
  readonly outline: Outline;
  readonly spans: readonly ChosenSpan<V>[];
}

/** Chooses the version of every span. Without a preference, a suspect's records are a conflict. */
export function chooseHistory<V extends VersionOutline>(
  spans: readonly Span<V>[],
  input: Outline,
  choice: HistoryChoice,
): ChosenHistory<V> {
  const { prefer, isActive, suspects } = choice;
  const rejections = findRejections(spans, input, choice);
  const sources = input.sources.map((source, number) => {
    const { from, until } = rejections.get(number) ?? {};
    if (from === undefined) return source;
    return until === undefined
      ? { ...source, rejectedFrom: from }
      : { ...source, rejectedRange: { first: from, last: until - 1n } };
  });
  const outline = { ...input, sources };
  const remaining = withoutRejected(spans, outline);
  return {
    outline,
    spans: chooseVersions(remaining, outline, prefer, isActive).map((span) =>
      prefer === null &&
      span.kind === 'known' &&
      sourcesOf(outline, span.version).every((source) => suspects.has(source))
        ? { kind: 'conflict', first: span.first, end: span.end, versions: [span.version] }
        : span,
    ),
  };
}

/** Omits the versions that only rejected sources have. */
export function withoutRejected<V extends VersionOutline>(
  spans: readonly Span<V>[],
  outline: Outline,
): Span<V>[] {
  return spans.map((span) => ({
    ...span,
    versions: span.versions.filter(({ holders }) =>
      holders.some(({ run }) => !isRejectedIn(ownerOf(outline, run), span.first, span.end)),
    ),
  }));
}

export function sourcesOf(outline: Outline, { holders }: VersionOutline): number[] {
  return holders.map(({ run }) => sourceOf(outline, run));
}

/** The offsets that a source may not supply. Without `until`, they extend to the end. */
interface Rejection {
  readonly from: bigint;
  readonly until?: bigint;
}

/** Finds the sources that contradict the preferred one. */
function findRejections<V extends VersionOutline>(
  spans: readonly Span<V>[],
  outline: Outline,
  { prefer, suspects }: HistoryChoice,
): Map<number, Rejection> {
  const rejections = new Map<number, Rejection>();
  const start = spans[0]?.first;
  const preferred = outline.sources.findIndex(({ name }) => name === prefer);
  if (prefer === null || start === undefined) return rejections;
  if (!suspects.has(preferred))
    for (const source of suspects) rejections.set(source, { from: start });
  // An exported range is not a history. It decides only the offsets that it contains.
  if (filesOf(outline.files, preferred).length === 0) return rejections;
  const lastAgreement = new Map<number, bigint>();
  const reject = (source: number, offset: bigint): void => {
    if (source === preferred) return;
    const isRelated =
      lastAgreement.has(source) || itemAt(outline.sources, source).role === 'replica';
    rejections.set(source, { from: rejections.get(source)?.from ?? (isRelated ? offset : start) });
  };
  for (const { first, versions } of spans) {
    const version = preferredVersion(versions, outline, prefer);
    const allies = version ? sourcesOf(outline, version) : [];
    for (const source of allies) {
      lastAgreement.set(source, first);
      const rejection = rejections.get(source);
      if (rejection && rejection.from < first)
        rejections.set(source, { until: first, ...rejection });
    }
    for (const holders of versions.map((one) => sourcesOf(outline, one))) {
      const forks = holders.flatMap((source) => {
        const { from, until } = rejections.get(source) ?? {};
        return until === undefined ? (from ?? []) : [];
      });
      for (const source of holders.filter((one) => !allies.includes(one))) {
        // Where the preferred source has no record, a source that only matches a rejected one shares its history.
        const agreement = lastAgreement.get(source);
        if (version || forks.some((fork) => agreement === undefined || agreement < fork))
          reject(source, first);
      }
    }
  }
  return rejections;
}
