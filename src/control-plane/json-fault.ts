/*
 * What is wrong with a text that is no JSON, for whoever wrote it by hand: on which line, and what to write instead.
 */

const SHOWN_CHARACTERS = 24;
/** Values as other languages write them. */
const OTHER_WORDS: Readonly<Record<string, string>> = {
  True: 'true',
  False: 'false',
  None: 'null',
  nil: 'null',
  undefined: 'null',
  NaN: 'null',
};

/** What stands at a place that no JSON has there. */
interface Fault {
  /** The text up to there. */
  readonly before: string;
  /** The text from there on, as far as it is shown. */
  readonly found: string;
  /** What the parser says. */
  readonly reason: string;
}

const ADVICE: readonly ((fault: Fault) => string | null)[] = [
  ({ found }) => (/^["']?[“”„‟‘’']/.test(found) ? 'write plain double quotes, "' : null),
  ({ found }) => (/^(\/\/|\/\*|#)/.test(found) ? 'JSON has no comments, leave it out' : null),
  ({ found, before }) =>
    /^[\]}]/.test(found) && /,\s*$/.test(before) ? 'leave out the comma in front of it' : null,
  ({ found }) => {
    const word = found.replace(/\W.*/s, '');
    return Object.hasOwn(OTHER_WORDS, word) ? `write ${OTHER_WORDS[word]}` : null;
  },
  ({ found, reason }) =>
    reason.startsWith('Quoted object key') && /^\w/.test(found)
      ? 'write it in double quotes'
      : null,
  ({ reason }) => (reason.startsWith('Comma') ? 'write a comma in front of it' : null),
  ({ reason }) => (reason.startsWith('Colon') ? 'write a colon in front of it' : null),
  ({ reason }) => (reason.startsWith('Invalid escape') ? 'write \\\\ for one backslash' : null),
  ({ found, reason }) =>
    reason.startsWith('Invalid character') && /^[\r\n]/.test(found)
      ? 'close the text with " on its own line'
      : null,
  ({ found, before }) =>
    found.startsWith('<') && before.trim() === '' ? 'this is a web page or XML' : null,
  ({ found, before }) =>
    found.startsWith('HTTP/') && before.trim() === ''
      ? 'these are the headers of an answer, leave them out (curl without -i)'
      : null,
];

/**
 * @param message what the parser says, with the position that it came to.
 * @param linesBefore in front of the text, in the document.
 * @returns what was found, where, and what to do about it.
 */
export function describeFault(text: string, message: string, linesBefore = 0): string {
  if (text.trim() === '') return 'found an empty text';
  const position = Number(/ at position (\d+)$/.exec(message)?.[1] ?? text.length);
  const front = text.slice(0, position);
  const line = linesBefore + front.split('\n').length;
  if (position >= text.length) {
    return `but it ends on line ${line} before all is closed: is it whole?`;
  }
  const excerpt = text.slice(position, position + SHOWN_CHARACTERS);
  const fault = { before: front.slice(-SHOWN_CHARACTERS), found: excerpt, reason: message };
  const advice = ADVICE.map((advise) => advise(fault)).find((one) => one !== null);
  const quotation = JSON.stringify(/^[^\r\n]+/.exec(excerpt)?.[0] ?? excerpt.slice(0, 1)).slice(
    1,
    -1,
  );
  return `found '${quotation.replaceAll('\\"', '"')}' on line ${line}${advice === undefined ? '' : `: ${advice}`}`;
}
