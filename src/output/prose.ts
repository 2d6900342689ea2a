import { number, sentenceList } from '../basics/counting.js';
import { safeText } from './safe-text.js';
import { proseColumns, type Style } from './style.js';
import { wrap } from './words.js';

/** Running text, wrapped. It may be coloured, so names in it have to be safe already. */
export function paragraph(text: string, style: Style, indent = 0): string {
  return indented(wrap(text, proseColumns(style) - indent), indent);
}

/** Sentences without colour, each from a line of its own, and made safe. */
export function paragraphs(texts: readonly string[], style: Style, indent = 0): string {
  return texts.map((text) => paragraph(safeText(text), style, indent)).join('');
}

/** An entry of a list: its first line stands behind a label, and the others are indented. */
export function listEntry(
  label: string,
  text: string,
  style: Style,
  indent = label.length,
): string {
  return label + paragraph(text, style, indent).slice(indent);
}

/** Lines that are not wrapped, such as commands: they are there to be pasted. */
export function indented(lines: readonly string[], indent = 2): string {
  return lines.map((line) => `${' '.repeat(indent)}${line}\n`).join('');
}

/** A command behind what it is for; nothing where no command can be made. */
export function proposal(purpose: string, line: string | null, style: Style): string {
  return line === null ? '' : paragraph(`${purpose}:`, style) + indented([line]);
}

/** Those that are not empty, with a blank line between them. */
export function joinSections(sections: readonly string[]): string {
  return sections.filter((section) => section !== '').join('\n');
}

/**
 * What follows a total: `: 2 clean and 1 torn`. Kinds of which there is none are left out.
 *
 * @param partOf gets the number as text.
 */
export function breakdown<Kind extends string>(
  kinds: readonly Kind[],
  counts: Readonly<Record<NoInfer<Kind>, number>>,
  partOf = (amount: string, kind: Kind): string => `${amount} ${kind}`,
): string {
  const parts = kinds
    .filter((kind) => counts[kind] > 0)
    .map((kind) => partOf(number(counts[kind]), kind));
  return parts.length > 0 ? `: ${sentenceList(parts)}` : '';
}
