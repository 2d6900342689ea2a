/** Conventional line limit for man page source. */
const MAX_COLUMNS = 78;

/** Formats text as mdoc, starting each sentence on a new line. */
export function prose(text: string): string {
  return text
    .split(/(?<=[.!?]) (?=[A-Z])/)
    .flatMap(wrap)
    .map(literalLine)
    .join('\n');
}

/** Formats a verbatim block. */
export function literal(lines: readonly string[]): string {
  return ['.Bd -literal -offset 2n', ...lines.map(literalLine), '.Ed'].join('\n');
}

/** Escapes a macro argument. */
export function argument(word: string): string {
  const text = escaped(word).replaceAll('"', '\\(dq');
  // mdoc would otherwise interpret macro names and lone punctuation.
  const literal = /^([A-Z%][A-Za-z0-9]{1,2}|[[\]().,:;|?!])$/.test(text) ? `\\&${text}` : text;
  return literal.includes(' ') ? `"${literal}"` : literal;
}

/** Formats option flags (`-j, --jobs <n>`) or an argument (`<path...>`). */
export function syntax(flags: string): string {
  return flags
    .split(/ +|(?<=,)|(?=,)/)
    .filter((word) => word !== '')
    .map((word) => {
      if (word === ',') return ',';
      if (word.startsWith('-')) return `Fl ${argument(word.slice(1))}`;
      const name = `Ar ${argument(word.slice(1, -1).replace('...', ' ...')).replaceAll('"', '')}`;
      return word.startsWith('[') ? `Oo ${name} Oc` : name;
    })
    .join(' ');
}

/** Formats a definition list. The terms must already be mdoc macros. */
export function tagged(items: readonly (readonly [term: string, text: string])[]): string {
  const lines = items.map(([term, text]) => `.It ${term}\n${prose(text)}`);
  return ['.Bl -tag -width Ds', ...lines, '.El'].join('\n');
}

function literalLine(line: string): string {
  return escaped(line).replace(/^(?=[.'])/, '\\&');
}

/** Escapes non-ASCII characters, and punctuation that roff would make unsafe to paste. */
function escaped(text: string): string {
  const escapes: Record<string, string> = {
    '\\': '\\e',
    '-': '\\-',
    "'": '\\(aq',
    '`': '\\(ga',
    '^': '\\(ha',
    '~': '\\(ti',
  };
  return [...text]
    .map(
      (character) => escapes[character] ?? (character > '~' ? `\\[u${hex(character)}]` : character),
    )
    .join('');
}

function hex(character: string): string {
  const point = character.codePointAt(0);
  if (point === undefined) throw new RangeError('no character');
  return point.toString(16).toUpperCase().padStart(4, '0');
}

function wrap(sentence: string): string[] {
  const lines: string[] = [];
  for (const word of sentence.split(' ')) {
    const last = lines.at(-1);
    // Measure after escaping, which lengthens the text.
    if (last !== undefined && escaped(`${last} ${word}`).length <= MAX_COLUMNS) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}
