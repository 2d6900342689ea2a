/** Longer lines of a manual page's source are bad style. */
const MOST_COLUMNS = 78;

/** Prose as lines of mdoc: each sentence starts a new one. */
export function prose(text: string): string {
  return text
    .split(/(?<=[.!?]) (?=[A-Z])/)
    .flatMap(wrap)
    .map(literalLine)
    .join('\n');
}

/** Lines that are shown as they stand, to be read or pasted. */
export function literal(lines: readonly string[]): string {
  return ['.Bd -literal -offset 2n', ...lines.map(literalLine), '.Ed'].join('\n');
}

/** A word as an argument of a macro. */
export function argument(word: string): string {
  const text = escaped(word).replaceAll('"', '\\(dq');
  // A word that is a macro's name, or lone punctuation, would be taken for one.
  const literal = /^([A-Z%][A-Za-z0-9]{1,2}|[[\]().,:;|?!])$/.test(text) ? `\\&${text}` : text;
  return literal.includes(' ') ? `"${literal}"` : literal;
}

/** The flags of an option, `-j, --jobs <n>`, or an argument, `<path...>`. */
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

/** A list with a paragraph behind each term; terms are macros already. */
export function tagged(items: readonly (readonly [term: string, text: string])[]): string {
  const lines = items.map(([term, text]) => `.It ${term}\n${prose(text)}`);
  return ['.Bl -tag -width Ds', ...lines, '.El'].join('\n');
}

function literalLine(line: string): string {
  return escaped(line).replace(/^(?=[.'])/, '\\&');
}

/** Hyphens and quotes are to be pasted as they are; others than ASCII are named. */
function escaped(text: string): string {
  const signs: Record<string, string> = {
    '\\': '\\e',
    '-': '\\-',
    "'": '\\(aq',
    '`': '\\(ga',
    '^': '\\(ha',
    '~': '\\(ti',
  };
  return [...text].map((sign) => signs[sign] ?? (sign > '~' ? `\\[u${hex(sign)}]` : sign)).join('');
}

function hex(sign: string): string {
  const point = sign.codePointAt(0);
  if (point === undefined) throw new RangeError('no character');
  return point.toString(16).toUpperCase().padStart(4, '0');
}

function wrap(sentence: string): string[] {
  const lines: string[] = [];
  for (const word of sentence.split(' ')) {
    const last = lines.at(-1);
    // What is escaped takes more columns.
    if (last !== undefined && escaped(`${last} ${word}`).length <= MOST_COLUMNS) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}
