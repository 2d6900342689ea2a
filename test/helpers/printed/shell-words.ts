/* Splits a line as a shell would, without starting one. */

const OPERATOR = /&&|\|\||[;|]/y;
const REDIRECTION = /\d?(?:>>?|<)&?/y;
const QUOTING =
  /'(?<single>[^']*)'|"\$\(printf '(?<format>[^']*)'\)(?<newlines>(?:\$\{IFS#\?\?\})*)"|"(?<double>(?:[^"\\$`]|\\.)*)"|\\(?<character>.)/sy;
/** A shell would expand or reject these characters, so a printed command must quote them. */
const SPECIAL = /['"$`*?(){}&\\]/;

/**
 * Returns the words of each command in a list or pipeline, without redirections and comments.
 *
 * @throws SyntaxError for an open quote, or for anything that a shell would expand.
 */
export function shellCommands(line: string): string[][] {
  const commands: string[][] = [];
  let words: string[] = [];
  let word: string | null = null;
  let isRedirected = false;
  let at = 0;

  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(line);
    if (match) at = pattern.lastIndex;
    return match;
  };
  const endWord = (): void => {
    if (word === null) return;
    if (!isRedirected) words.push(word);
    [word, isRedirected] = [null, false];
  };

  while (at < line.length && !(word === null && line[at] === '#')) {
    const quoted = take(QUOTING)?.groups;
    if (quoted) {
      word = (word ?? '') + unquoted(quoted);
    } else if (take(OPERATOR)) {
      endWord();
      commands.push(words);
      words = [];
    } else if (take(/\s+/y)) {
      endWord();
    } else if ((word === null || /[<>]/.test(line.charAt(at))) && take(REDIRECTION)) {
      endWord();
      isRedirected = true;
    } else {
      const character = line.charAt(at++);
      if (SPECIAL.test(character)) throw new SyntaxError(`unquoted ${character}`);
      word = (word ?? '') + character;
    }
  }
  endWord();
  return [...commands, words].filter((command) => command.length > 0);
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

function unquoted(groups: Record<string, string | undefined>) {
  const { single, format, newlines = '', double, character } = groups;
  if (double !== undefined) return double.replace(/\\(["\\$`])/g, '$1');
  if (format === undefined) return single ?? character;

  const text = format.replace(/(?:\\[0-7]{3})+|\\([nrt])/g, (octets, letter?: string) => {
    if (letter !== undefined) return String(ESCAPES[letter]);
    const codes = octets.split('\\').slice(1);
    return Buffer.from(codes.map((code) => parseInt(code, 8))).toString();
  });
  return text + newlines.replaceAll('${IFS#??}', '\n');
}
