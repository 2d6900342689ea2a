import type { Explanation } from '../../policy/segment/findings/finding.js';
import type { ExplanationGroup } from '../explanations/explanation.js';
import { jsonValuesOf } from '../labels.js';
import type { RunView } from '../page.js';
import { indented, listEntry, paragraph } from '../prose.js';
import { proseColumns } from '../style.js';
import { wrap } from '../words.js';

const INDENT = '  ';

/** The name that tables print, followed by the spelling in JSON output if that differs. */
function titleOf({ term, label }: Explanation): string {
  return label === undefined ? term : `${label} (${term})`;
}

/** Gives the JSON values of the term's names in text output, if they differ. */
function jsonSpelling({ term, label, aliases = [] }: Explanation): string | undefined {
  const sentences = [...new Set([label ?? term, ...aliases])].flatMap((name) => {
    const shared = jsonValuesOf(name);
    const values = shared.length === 0 && name === label ? [term] : shared;
    return values.length > 0 ? `"${name}" is "${values.join('" or "')}".` : [];
  });
  return sentences.length > 0 ? sentences.join(' ') : undefined;
}

/** Renders the full explanation of a term, wrapped to the terminal width. */
export function renderExplanation(explanation: Explanation, { style }: RunView): string {
  const { summary, example, ...texts } = explanation;
  const title = titleOf(explanation);
  const { bold, dim } = style.chalk;
  const body = (text: string): string =>
    text
      .split('\n')
      .map((line) => paragraph(line, style, INDENT.length))
      .join('\n');
  const part = (head: string, text: string | undefined): string =>
    text === undefined ? '' : `\n${dim(head)}\n${body(text)}`;
  return (
    `${bold(title)}: ${wrap(summary, proseColumns(style) - title.length - 2).join(`\n${INDENT}`)}\n\n` +
    body(texts.what) +
    (example === undefined ? '' : `\n${dim('Example')}\n${indented(example.split('\n'))}`) +
    part('What a node does', texts.node) +
    part('What to do', texts.next) +
    part('In JSON', jsonSpelling(explanation))
  );
}

/** Lists every term with its summary. */
export function renderTerms(groups: readonly ExplanationGroup[], { style }: RunView): string {
  let text = '';
  for (const { title, terms } of groups) {
    const width = Math.max(...terms.map((term) => titleOf(term).length)) + 2;
    text += `${style.chalk.bold(title)}\n`;
    for (const term of terms) {
      text += listEntry(INDENT + titleOf(term).padEnd(width), term.summary, style);
    }
    text += '\n';
  }
  return text + paragraph('For details: malachi explain TERM', style);
}

/** JSON output of `explain`. Copies only the text fields, since findings have other members too. */
export function termsDocument(explanations: readonly Explanation[]): object {
  const terms = explanations.map(({ term, aliases, summary, what, example, node, next }) => {
    return { term, aliases, summary, what, example, node, next };
  });
  return { terms };
}
