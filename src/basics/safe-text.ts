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

/**
 * Quotes a shell argument on one line. Unsafe characters become octal escapes inside `$'…'`, which
 * bash, zsh and ksh support. Quotes do too, so that the word cannot end early in another shell.
 */
export function shellWord(text: string): string {
  if (safeText(text) === text) return posixWord(text);
  const characters = [...text].map((char) => {
    if (char === '\\') return '\\\\';
    const isLiteral = char !== "'" && safeText(char) === char;
    return isLiteral ? char : [...Buffer.from(char)].map(octalEscape).join('');
  });
  return `$'${characters.join('')}'`;
}

function octalEscape(byte: number): string {
  return `\\${byte.toString(8).padStart(3, '0')}`;
}
