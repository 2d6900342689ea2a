/* Reads each format of a diagnosis back into one form, as its reader sees it. */
import { readReport } from './report-file.js';

/** Segment, node, records, state and action. */
export type Row = readonly string[];

export interface ReadPage {
  readonly headline: string;
  readonly rows: readonly Row[];
  /** Each paragraph, step and command, in order. */
  readonly blocks: readonly string[];
}

/** Collapses white space, and hides the times that differ between two runs. */
export function normalized(text: string): string {
  return text
    .replace(/\d{8}T\d{6}\.\d{3}Z/g, 'RUN')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Splits text output into its table of copies, and the remaining words. */
export function readText(text: string): { readonly rows: Row[]; readonly prose: string } {
  const table = /^(?:SEGMENT +)?(?:COPY|NODE) +READABLE.*\n((?:.+\n)+)/m;
  const lines = table.exec(text)?.[1]?.trimEnd().split('\n') ?? [];
  const rows = lines
    .map((line) => line.replace(/ from .*/, '').split(/ {2,}/))
    .filter((cells) => cells.length > 1);
  return { rows, prose: normalized(text.replace(table, '')) };
}

export function readMarkdown(markdown: string): ReadPage {
  const [title = '', _origin, ...parts] = markdown.trimEnd().split('\n\n');
  const unescaped = (text: string): string => text.replace(/\\(.)/g, '$1');

  const table = parts.find((part) => part.startsWith('| '));
  const rows = (table?.split('\n').slice(2) ?? []).map((line) =>
    line.slice(2, -2).replaceAll('`', '').split(' | '),
  );

  const blocks = parts
    .filter((part) => part !== table)
    .flatMap((part) => {
      const lines = part.trim().split('\n');
      if (lines[0] === '```sh') return lines.slice(1, -1);
      return unescaped(part.trim().replace(/^\*\*(.*)\*\*$/, '$1'));
    });
  return { headline: unescaped(title.slice('## '.length)), rows, blocks: blocks.map(normalized) };
}

/** Reads the part of the page that needs no JavaScript. */
export function readHtml(html: string): ReadPage {
  const body = html.slice(html.indexOf('<body>'), html.indexOf('<section id="nodes"'));
  const [table = ''] = /<section id="segments".*?<\/section>/s.exec(body) ?? [];
  const rows = [...table.matchAll(/<tr.*?<\/tr>/gs)]
    .slice(1)
    .map(([row]) => [...row.matchAll(/<t[hd].*?<\/t[hd]>/gs)].map(([cell]) => textOf(cell)));

  const prose = body.replace(table, '').replace(/<p class="(?:product|taken)">.*?<\/p>/gs, '');
  const elements = /<(p|pre)\b.*?<\/\1>|<h2 id="steps-title".*?<\/h2>|id="step-(\d+)".*?<\/h3>/gs;
  const blocks = [...prose.matchAll(elements)].flatMap(([element, tag, step]) => {
    if (tag === 'pre') return element.split('\n').map(textOf);
    if (step) return `${step}. ${textOf(element.slice(element.indexOf('<h3')))}`;
    return tag === 'p' ? textOf(element) : `${textOf(element)}:`;
  });
  return { headline: textOf(/<h1.*?<\/h1>/s.exec(body)?.[0] ?? ''), rows, blocks };
}

/** The cells of the interactive matrix, with the action of their segment. */
export function readMatrix(html: string): Row[] {
  const { overview, rows } = readReport(html);
  return rows.flatMap(({ name, length, state: action, copies }) =>
    copies.map(({ node, records, state }) => [
      name,
      overview.nodes[node]?.name ?? '',
      `${records ?? '?'}${length === null ? '' : `/${length}`}`,
      overview.copyStates[state]?.word ?? '',
      overview.segmentStates[action]?.word ?? '',
    ]),
  );
}

function textOf(markup: string): string {
  const text = markup
    .replace(/<span class="sign.*?<\/span>/gs, '')
    .replace(/<[^>]*>/g, '')
    .replaceAll('&quot;', '"')
    .replaceAll('&lt;', '<')
    .replaceAll('&amp;', '&');
  return normalized(text);
}
