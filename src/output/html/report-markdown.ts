import type { Report } from '../../operations/report/report.js';
import { consumerSentences } from '../../policy/findings/consumer-groups.js';
import { affectedCopies } from '../diagnosis/copy-table.js';
import { headlineOf, headlineText } from '../diagnosis/headline.js';
import { copyNeedText } from '../diagnosis/needs.js';
import { readErrors, remarksOf, ageSentence, lossSentences } from '../diagnosis/remarks.js';
import { uncheckedStateSentences } from '../diagnosis/start-text.js';
import { shownStep, withPrerequisites } from '../diagnosis/step-text.js';
import { safeText } from '../../basics/safe-text.js';
import { count } from '../words.js';
import { originFacts } from './origin-text.js';
import { nextTexts } from '../diagnosis/next-text.js';
import { reportStepsTitle, workingDirectoryNotes } from './overview.js';

/** Maximum number of copies in the table. The rest are summarized as a count. */
const SHOWN_COPIES = 50;
const TABLE_HEAD = [
  '| Segment | Copy | Readable/sealed records | State | To do |',
  '| --- | --- | --: | --- | --- |',
];

/** Renders the findings and recovery steps as Markdown, for pasting into a ticket. */
export function renderReportMarkdown({ diagnosis, origin }: Report, now: number): string {
  const { takenAt, segments, steps } = diagnosis;
  const rows = affectedCopies(diagnosis).map(({ segment, records, state, action, copy }) => {
    const labels = [state, diagnosis.rejoin ? action : copyNeedText(copy).label];
    return `| ${[code(segment), code(copy.node), records, ...labels].join(' | ')} |`;
  });
  const rest = rows.length - SHOWN_COPIES;
  const parts = [
    `## ${headlineText(headlineOf(diagnosis))}`,
    originFacts(origin, now)
      .map(({ name, text }) => `- ${name}: ${escapeMarkdown(text)}`)
      .join('\n'),
    ...(takenAt === null ? [] : [ageSentence(takenAt)]),
    ...(rows.length > 0 ? [[...TABLE_HEAD, ...rows.slice(0, SHOWN_COPIES)].join('\n')] : []),
    ...(rest > 0 ? [`… and ${count(rest, 'more copy', 'more copies')}.`] : []),
    ...[
      ...lossSentences(segments, diagnosis.steps),
      ...consumerSentences(diagnosis.consumerGroups),
      ...remarksOf(diagnosis),
      ...uncheckedStateSentences(diagnosis),
      ...workingDirectoryNotes(diagnosis, origin),
    ].map(escapeMarkdown),
    ...nextTexts(diagnosis.next ?? []).flatMap(({ text, command }) => [
      escapeMarkdown(text),
      fencedCodeBlock(command),
    ]),
    ...(steps.length > 0 ? [`${reportStepsTitle(diagnosis)}:`] : []),
    ...steps.map((step) => {
      const view = shownStep(step, steps);
      const text = `${step.number}. ${escapeMarkdown(withPrerequisites(step, view.text))}`;
      const choices = view.choices.flatMap((choice) => [
        escapeMarkdown(choice.text),
        ...commandBlock(choice.commands),
      ]);
      return [text, ...[...commandBlock(view.commands), ...choices].map(indented)].join('\n\n');
    }),
    ...readErrors(diagnosis).map((message) => `Not read: ${escapeMarkdown(message)}`),
  ];
  return `${parts.join('\n\n')}\n`;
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

function indented(lines: string): string {
  return lines.replace(/^/gm, '   ');
}

function longestBacktickRun(text: string): number {
  return Math.max(0, ...(text.match(/`+/g) ?? []).map((run) => run.length));
}
