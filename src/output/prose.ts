import { number, sentenceList } from '../basics/counting.js';
import { safeText } from '../basics/safe-text.js';
import { proseColumns, type Style } from './style.js';
import { wrap } from './words.js';
import { labelOf } from './labels.js';

/** Wraps text. Colour codes are preserved, so callers must escape names with `safeText`. */
export function paragraph(text: string, style: Style, indent = 0): string {
  return indented(wrap(text, proseColumns(style) - indent), indent);
}

/** Escapes and wraps uncoloured texts, starting each on a new line. */
export function paragraphs(texts: readonly string[], style: Style, indent = 0): string {
  return separateParagraphs(texts, style, indent).join('');
}

export function separateParagraphs(texts: readonly string[], style: Style, indent = 0): string[] {
  return texts.map((text) => paragraph(safeText(text), style, indent));
}

/** Renders a labelled list entry with a hanging indent. */
export function listEntry(
  label: string,
  text: string,
  style: Style,
  indent = label.length,
): string {
  return label + paragraph(text, style, indent).slice(indent);
}

export interface Instruction {
  readonly text: string;
  /** Commands or settings, which are never wrapped. */
  readonly lines?: readonly string[];
}

/** Renders instructions in order. A single one has no number. */
export function instructions(items: readonly Instruction[], style: Style): string {
  return items
    .map(({ text, lines = [] }, at) => {
      const label = items.length > 1 ? `${at + 1}. ` : '';
      return listEntry(label, safeText(text), style) + indented(lines, label.length + 2);
    })
    .join('');
}

/** Indents lines without wrapping them, so that commands can be pasted. */
export function indented(lines: readonly string[], indent = 2): string {
  return lines.map((line) => `${' '.repeat(indent)}${line}\n`).join('');
}

/** Joins the non-empty sections with blank lines. */
export function joinSections(sections: readonly string[]): string {
  return sections.filter((section) => section !== '').join('\n');
}

/**
 * Formats the counts that follow a total, such as `: 2 clean and 1 torn`. Omits zero counts.
 *
 * @param partOf renders one count, given the formatted number.
 */
export function breakdown<Kind extends string>(
  kinds: readonly Kind[],
  counts: Readonly<Record<NoInfer<Kind>, number>>,
  partOf = (amount: string, kind: Kind): string => `${amount} ${labelOf(kind)}`,
): string {
  const parts = kinds
    .filter((kind) => counts[kind] > 0)
    .map((kind) => partOf(number(counts[kind]), kind));
  return parts.length > 0 ? `: ${sentenceList(parts)}` : '';
}
