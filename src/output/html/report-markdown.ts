/* Formats the view of a diagnosis as Markdown, for pasting into a ticket. */
import { safeText } from '../../basics/safe-text.js';
import type { Report } from '../../operations/report/report.js';
import type { CopyLine, Losses, Note, Runbook } from '../../report-viewer/data/diagnosis-model.js';
import { headlineText } from '../diagnosis/headline.js';
import { omittedLosses } from '../diagnosis/losses.js';
import { count } from '../words.js';
import { originFacts } from './origin-text.js';
import { reportViewOf } from './report-view.js';

/* Tickets have a size limit. */
const SHOWN_COPIES = 50;
const SHOWN_LOSSES = 100;

const TABLE_HEAD = [
  '| Segment | Copy | Readable/sealed records | State | To do |',
  '| --- | --- | --: | --- | --- |',
];

export function renderReportMarkdown(report: Report, now: number): string {
  const { headline, copies, losses, remarks, advice, alternative } = reportViewOf(report);
  const origin = originFacts(report.origin, now);
  const blocks = [
    `## ${escapeMarkdown(headlineText(headline))}`,
    origin.map(({ name, text }) => `- ${name}: ${escapeMarkdown(text)}`).join('\n'),
    ...tableBlocks(copies),
    ...lossBlocks(losses),
    ...noteBlocks(remarks),
    ...noteBlocks(advice.notes),
    ...runbookBlocks(advice.runbook),
    ...noteBlocks(advice.next),
    ...runbookBlocks(alternative),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function tableBlocks(copies: readonly CopyLine[]): string[] {
  if (copies.length === 0) return [];

  const rows = copies.slice(0, SHOWN_COPIES).map(({ segment, node, records, state, action }) => {
    return `| ${[code(segment), code(node), records, state.word, action.word].join(' | ')} |`;
  });
  const rest = copies.length - rows.length;
  const omission = `And ${count(rest, 'more copy', 'more copies')}: see --json.`;
  return [[...TABLE_HEAD, ...rows].join('\n'), ...(rest > 0 ? [omission] : [])];
}

function lossBlocks({ first, more }: Losses): string[] {
  const rest = more.length - SHOWN_LOSSES;
  return noteBlocks([
    ...first,
    ...more.slice(0, SHOWN_LOSSES),
    ...(rest > 0 ? [omittedLosses(rest)] : []),
  ]);
}

function noteBlocks(notes: readonly Note[]): string[] {
  return notes.flatMap(({ text, commands, isWarning }) => [
    isWarning ? `**${escapeMarkdown(text)}**` : escapeMarkdown(text),
    ...commandBlock(commands),
  ]);
}

function runbookBlocks(runbook: Runbook | null): string[] {
  if (!runbook) return [];

  const steps = runbook.steps.map(({ text, commands, choices }, at) => {
    const label = `${at + 1}. `;
    const details = [...commandBlock(commands), ...noteBlocks(choices)];
    const indented = details.map((block) => block.replace(/^/gm, ' '.repeat(label.length)));
    return [label + escapeMarkdown(text), ...indented].join('\n\n');
  });
  return [`${runbook.title}:`, ...steps, ...noteBlocks(runbook.offers)];
}

/** Formats text as an inline code span that is safe inside a table cell. */
function code(text: string): string {
  const content = safeText(text).replaceAll('|', '\\|');
  const ticks = '`'.repeat(longestBacktickRun(content) + 1);
  return ticks.length > 1 ? `${ticks} ${content} ${ticks}` : `\`${content}\``;
}

/** Escapes Markdown syntax. */
function escapeMarkdown(text: string): string {
  return safeText(text).replace(/[\\`*_{}[\]<>#|~&]/g, '\\$&');
}

function commandBlock(commands: readonly string[]): string[] {
  return commands.length === 0 ? [] : [fencedCodeBlock(commands.join('\n'))];
}

function fencedCodeBlock(lines: string): string {
  const fence = '`'.repeat(Math.max(3, longestBacktickRun(lines) + 1));
  return `${fence}sh\n${lines}\n${fence}`;
}

function longestBacktickRun(text: string): number {
  return Math.max(0, ...(text.match(/`+/g) ?? []).map((run) => run.length));
}
