/* Decodes Erlang terms. Like the rest of the oracle, it is written from the specification and imports no product code. */

/** An atom is a registered symbol, and a binary a string. */
export type Term =
  | symbol
  | string
  | number
  | readonly Term[]
  | { readonly tuple: readonly Term[] }
  | { readonly pairs: readonly (readonly [Term, Term])[] }
  | null;

export function decode(bytes: Buffer): Term {
  let at = 1;
  const take = (length: number): Buffer => bytes.subarray(at, (at += length));
  const uint = (length: number): number => bytes.readUIntBE((at += length) - length, length);
  const several = (count: number): Term[] => Array.from({ length: count }, next);
  function next(): Term {
    const tag = uint(1);
    switch (tag) {
      case 97:
        return uint(1);
      case 98:
        return uint(4) | 0;
      case 110: {
        const [length, sign] = [uint(1), uint(1) ? -1 : 1];
        return sign * take(length).reduceRight((sum, byte) => sum * 256 + byte, 0);
      }
      case 115:
      case 119:
        return Symbol.for(take(uint(1)).toString());
      case 100:
      case 118:
        return Symbol.for(take(uint(2)).toString());
      case 104:
        return { tuple: several(uint(1)) };
      case 106:
        return [];
      case 108:
        return several(uint(4) + 1).slice(0, -1);
      case 109:
        return take(uint(4)).toString();
      case 116:
        return { pairs: Array.from({ length: uint(4) }, () => [next(), next()] as const) };
      case 88:
      case 90: {
        const words = tag === 88 ? 3 : 1 + uint(2);
        next();
        take(4 * words);
        return null;
      }
      default:
        throw new Error(`unexpected tag ${tag}`);
    }
  }
  const term = next();
  if (bytes[0] !== 131 || at !== bytes.length) throw new Error('expected exactly one term');
  return term;
}

function mismatch(kind: string, term: Term | undefined): never {
  throw new Error(`expected ${kind}, found ${typeof term} ${JSON.stringify(term)}`);
}

type Maybe = Term | undefined;

export const asAtom = (term: Maybe): string =>
  typeof term === 'symbol' ? String(term.description) : mismatch('an atom', term);
export const asText = (term: Maybe): string =>
  typeof term === 'string' ? term : mismatch('a binary', term);
export const asCount = (term: Maybe): number =>
  typeof term === 'number' && term >= 0 ? term : mismatch('an unsigned integer', term);
export const asList = (term: Maybe): readonly Term[] =>
  Array.isArray(term) ? (term as Term[]) : mismatch('a list', term);
export const asTuple = (term: Maybe): readonly Term[] =>
  term && typeof term === 'object' && 'tuple' in term ? term.tuple : mismatch('a tuple', term);
export const asPairs = (term: Maybe): readonly (readonly [Term, Term])[] =>
  term && typeof term === 'object' && 'pairs' in term ? term.pairs : mismatch('a map', term);
