/*
 * Record contents and file names can contain terminal escape sequences. Text output must pass
 * through `safeText`. JSON output escapes the same characters.
 */

// C0 and C1 controls, DEL, line and paragraph separators, marks that reorder or hide text, and lone
// surrogates.
const UNSAFE =
  /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff\ufff9-\ufffb]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g;

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Escapes every character that a terminal could interpret as a command. */
export function safeText(text: string): string {
  return isPlain(text) ? text : text.replace(UNSAFE, (char) => SHORT[char] ?? unicodeEscape(char));
}

/** Escapes the unsafe characters that `JSON.stringify` leaves unescaped. */
function safeJson(json: string): string {
  return json.replace(UNSAFE, (char) => (char === '\n' ? char : unicodeEscape(char)));
}

/** Matches text that needs no escaping in JSON. */
const PLAIN = /^[ !#-[\]-~]*$/;

export function isPlain(text: string): boolean {
  return PLAIN.test(text);
}

/** Returns a JSON string literal that is safe to print on a terminal. */
export function quoted(text: string): string {
  return isPlain(text) ? `"${text}"` : safeJson(JSON.stringify(text));
}

function unicodeEscape(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Quotes an argument for any POSIX shell. Unsafe characters remain, so do not print the result as is. */
export function posixWord(text: string): string {
  return /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** A newline, as the third character of the default `IFS`. */
const SHELL_NEWLINE = '${IFS#??}';

/**
 * Quotes an argument for any POSIX shell, on one printable line. `printf` produces the unsafe characters, because
 * dash has no `$'…'`. Trailing newlines are added afterwards, because a command substitution drops them.
 */
export function shellWord(text: string): string {
  if (safeText(text) === text) return posixWord(text);
  const body = text.replace(/\n+$/, '');
  const format = [...body].map(printfEscape).join('');
  return `"$(printf '${format}')${SHELL_NEWLINE.repeat(text.length - body.length)}"`;
}

/** Also escapes what is special to `printf`, to the quotes around its format, and to bash's history expansion. */
function printfEscape(char: string, index: number): string {
  const isSpecial = `%\\'"!`.includes(char) || (char === '-' && index === 0);
  if (!isSpecial && safeText(char) === char) return char;
  return SHORT[char] ?? [...Buffer.from(char)].map(octalEscape).join('');
}

function octalEscape(byte: number): string {
  return `\\${byte.toString(8).padStart(3, '0')}`;
}
