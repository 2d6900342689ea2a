import type { Catalogue } from './catalogue.js';
import { fileAt } from './catalogue.js';
import type { Holder, Span, Version } from './span.js';

/** Offsets of which one version is known to be the right one. */
export interface KnownSpan {
  readonly kind: 'known';
  readonly first: bigint;
  readonly end: bigint;
  readonly version: Version;
}

/**
 * What is to be at the offsets of a span: `known`; `missing`, whole in no copy and no donor; or `conflict`,
 * in versions of which none outweighs the others.
 */
export type ChosenSpan =
  | KnownSpan
  | { readonly kind: 'missing'; readonly first: bigint; readonly end: bigint }
  | {
      readonly kind: 'conflict';
      readonly first: bigint;
      readonly end: bigint;
      readonly versions: readonly Version[];
    };

/**
 * Chooses what each offset is to hold. The preferred source's word counts first. A frame from a chain outweighs those
 * that were only found, unless as many nodes hold another version whole as hold this one: how many do never decides what
 * is written, but it can keep anything from being written.
 *
 * @param prefer a node, or a donor as it was given; `null` for none.
 * @param goesOn the log's copies are never held against each other by the system: nodes may hold two histories, of which one
 *   is behind a damage. However many have the other in their chains, only a person can tell which is right.
 */
export function chooseVersions(
  spans: readonly Span[],
  catalogue: Pick<Catalogue, 'sources' | 'files'>,
  prefer: string | null,
  goesOn: boolean,
): ChosenSpan[] {
  const { sources, files } = catalogue;
  const sourceOf = ({ run }: Holder): number => fileAt(files, run.file).source;
  const isPreferred = (holder: Holder): boolean => {
    return prefer !== null && sources[sourceOf(holder)]?.name === prefer;
  };
  const fromChain = (versions: readonly Version[]): Version | null => {
    const version = only(versions.filter(({ holders }) => holders.some(({ run }) => run.chain)));
    if (!version) return null;
    // A copy holds what its chain has: what is found behind it is older.
    const inChain = new Set(version.holders.filter(({ run }) => run.chain).map(sourceOf));
    const nodesWith = ({ holders }: Version): number => {
      const others = holders.map(sourceOf).filter((source) => sources[source]?.node !== null);
      return new Set(others).size;
    };
    const nodes = nodesWith(version);
    const others = versions.filter((other) => other !== version);
    const isOutweighed = others.some(({ holders, ...other }) => {
      const found = holders.filter((holder) => !inChain.has(sourceOf(holder)));
      return found.length > 0 && nodesWith({ ...other, holders: found }) >= (goesOn ? 1 : nodes);
    });
    return isOutweighed ? null : version;
  };
  return spans.map(({ first, end, versions }) => {
    if (versions.length === 0) return { kind: 'missing', first, end };
    const version =
      only(versions) ??
      only(versions.filter(({ holders }) => holders.some((h) => isPreferred(h) && h.run.chain))) ??
      only(versions.filter(({ holders }) => holders.some(isPreferred))) ??
      fromChain(versions);
    return version
      ? { kind: 'known', first, end, version }
      : { kind: 'conflict', first, end, versions };
  });
}

function only<T>(list: readonly T[]): T | null {
  return list.length === 1 ? (list[0] ?? null) : null;
}
