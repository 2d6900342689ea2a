import type { Explanation } from '../../policy/findings/finding.js';
import type { ExplanationGroup } from '../explanations/explanation.js';
import type { RunView } from '../page.js';
import type { Style } from '../style.js';
import { proseColumns } from '../style.js';
import { wrap } from '../words.js';

const INDENT = '  ';

/** One term in full, wrapped at the terminal's width. */
export function renderExplanation(
  { term, summary, ...texts }: Explanation,
  { style }: RunView,
): string {
  const { bold, dim } = style.chalk;
  const part = (head: string, text: string | undefined): string =>
    text === undefined ? '' : `\n${dim(head)}\n${paragraph(text, style)}`;
  return (
    `${bold(term)}: ${wrap(summary, proseColumns(style) - term.length - 2).join(`\n${INDENT}`)}\n\n` +
    paragraph(texts.what, style) +
    part('What a node does', texts.node) +
    part('What to do', texts.next)
  );
}

/** Every term with its summary. */
export function renderTerms(groups: readonly ExplanationGroup[], { style }: RunView): string {
  let text = '';
  for (const { title, terms } of groups) {
    const width = Math.max(...terms.map(({ term }) => term.length)) + 2;
    text += `${style.chalk.bold(title)}\n`;
    for (const { term, summary } of terms) {
      const lines = wrap(summary, proseColumns(style) - INDENT.length - width);
      text += `${INDENT}${term.padEnd(width)}${lines.join(`\n${INDENT}${' '.repeat(width)}`)}\n`;
    }
    text += '\n';
  }
  return `${text}${wrap('One of them in full: malachi explain TERM', proseColumns(style)).join('\n')}\n`;
}

function paragraph(text: string, style: Style): string {
  return wrap(text, proseColumns(style) - INDENT.length)
    .map((line) => `${INDENT}${line}\n`)
    .join('');
}

/** The terms for a program: their words, without what else a kind of finding has. */
export function termsDocument(explanations: readonly Explanation[]): object {
  const terms = explanations.map(({ term, aliases, summary, what, node, next }) => {
    return { term, aliases, summary, what, node, next };
  });
  return { terms };
}
