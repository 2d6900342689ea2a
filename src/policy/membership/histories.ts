/*
 * Sources can hold different histories of one segment name: replicas diverge after a failover, and
 * a name is reused after its segment is deleted. Only the operator can choose (`--prefer`). The
 * choice covers a whole history, so a rejected source contributes nothing after it diverges.
 */
import { itemAt } from '../../basics/lists.js';
import {
  chooseVersions,
  preferredVersion,
  type ChosenSpan,
  type Span,
  type VersionOutline,
} from '../model/choice.js';
import { filesOf, isRejectedAt, sourceOf, type Outline } from '../model/outline.js';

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
    const rejectedFrom = rejections.get(number);
    return rejectedFrom === undefined ? source : { ...source, rejectedFrom };
  });
  const outline = { ...input, sources };
  const remaining = spans.map((span) => ({
    ...span,
    versions: span.versions.filter(({ holders }) =>
      holders.some(({ run }) => !isRejectedAt(outline, run, span.first)),
    ),
  }));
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

export function sourcesOf(outline: Outline, { holders }: VersionOutline): number[] {
  return holders.map(({ run }) => sourceOf(outline, run));
}

/** Maps each source that contradicts the preferred one to the first offset it may not supply. */
function findRejections<V extends VersionOutline>(
  spans: readonly Span<V>[],
  outline: Outline,
  { prefer, suspects }: HistoryChoice,
): Map<number, bigint> {
  const rejections = new Map<number, bigint>();
  const start = spans[0]?.first;
  const preferred = outline.sources.findIndex(({ name }) => name === prefer);
  if (prefer === null || start === undefined) return rejections;
  if (!suspects.has(preferred)) for (const source of suspects) rejections.set(source, start);
  // An exported range is not a history. It decides only the offsets that it contains.
  if (filesOf(outline.files, preferred).length === 0) return rejections;
  const lastAgreement = new Map<number, bigint>();
  const reject = (source: number, offset: bigint): void => {
    if (source === preferred || rejections.has(source)) return;
    const isRelated =
      lastAgreement.has(source) || itemAt(outline.sources, source).role === 'replica';
    rejections.set(source, isRelated ? offset : start);
  };
  for (const { first, versions } of spans) {
    const version = preferredVersion(versions, outline, prefer);
    const allies = version ? sourcesOf(outline, version) : [];
    for (const source of allies) lastAgreement.set(source, first);
    for (const holders of versions.map((one) => sourcesOf(outline, one))) {
      const forks = holders.flatMap((source) => rejections.get(source) ?? []);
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
