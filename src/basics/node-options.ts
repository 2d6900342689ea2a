/** The module system that loads a preload. A package can export a different file to each. */
export type PreloadKind = 'require' | 'import';

const PRELOAD_FLAGS = new Map<string, PreloadKind>([
  ['-r', 'require'],
  ['--require', 'require'],
  ['--import', 'import'],
  ['--loader', 'import'],
  ['--experimental-loader', 'import'],
]);

/** Node.js splits at spaces outside double quotes. A backslash escapes only inside them. */
const QUOTED = /"(?:\\.|[^"\\])*"/gs;
const WORD = new RegExp(`(?:${QUOTED.source}|[^ "])+`, 'gs');

/** Replaces the specifier of each preload in a value of `NODE_OPTIONS`. All other text is preserved. */
export function mapPreloads(
  nodeOptions: string,
  map: (specifier: string, kind: PreloadKind) => string,
): string {
  let previous = '';
  return nodeOptions.replace(WORD, (text) => {
    const word = unquote(text);
    const prefix = word.startsWith('--') ? word.slice(0, word.indexOf('=') + 1) : '';
    const kind = PRELOAD_FLAGS.get(prefix === '' ? previous : prefix.slice(0, -1));
    previous = word;
    if (!kind) return text;
    const mapped = prefix + map(word.slice(prefix.length), kind);
    return mapped === word ? text : `"${mapped.replace(/["\\]/g, '\\$&')}"`;
  });
}

function unquote(text: string): string {
  return text.replace(QUOTED, (part) => part.slice(1, -1).replace(/\\(.)/gs, '$1'));
}
