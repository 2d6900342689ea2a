import type { Report } from '../../operations/report/report.js';
import { lossSentences } from '../diagnosis/loss-text.js';
import { remarksOf } from '../diagnosis/remarks.js';
import { ageSentence, shownStep, stepsTitle, textBehind } from '../diagnosis/step-text.js';
import { safeText } from '../safe-text.js';
import { count, number } from '../words.js';
import { originFacts } from './origin-text.js';
import { headOf, placeSentences } from './overview.js';

/** Of the copies so many are named; the others are counted. */
const SHOWN_COPIES = 50;

/** The findings and what to do, for a ticket that takes Markdown. */
export function renderReportMarkdown({ diagnosis, origin }: Report, now: number): string {
  const { takenAt, segments, steps, errors } = diagnosis;
  const rows = segments.flatMap(({ segment, control, copies }) =>
    copies
      .filter(({ need }) => need !== 'nothing')
      .map(({ node, records, state, need }) => {
        const length = control?.length ?? null;
        const held = records === null ? '?' : number(records);
        const ofSeal = length === null ? held : `${held}/${number(length)}`;
        return `| ${[code(segment), code(node), ofSeal, state, need].join(' | ')} |`;
      }),
  );
  const hidden = rows.length - SHOWN_COPIES;
  const parts = [
    `## ${headOf(diagnosis).headline}`,
    originFacts(origin, now)
      .map(({ name, text }) => `- ${name}: ${plain(text)}`)
      .join('\n'),
    ...(takenAt === null ? [] : [ageSentence(takenAt)]),
    ...(rows.length > 0
      ? [
          [
            '| Segment | Copy | Records | State | To do |',
            '| --- | --- | --: | --- | --- |',
            ...rows.slice(0, SHOWN_COPIES),
          ].join('\n'),
        ]
      : []),
    ...(hidden > 0 ? [`… and ${count(hidden, 'more copy', 'more copies')}.`] : []),
    ...[
      ...lossSentences(segments),
      ...remarksOf(diagnosis),
      ...placeSentences(diagnosis, origin),
    ].map(plain),
    ...(steps.length > 0 ? [`${stepsTitle(steps)}:`] : []),
    ...steps.map((step) => {
      const shown = shownStep(step);
      const text = `${shown.number}. ${plain(textBehind(step, shown))}`;
      const choices = shown.choices.flatMap((choice) => [
        plain(choice.text),
        ...typed(choice.commands),
      ]);
      return [text, ...[...typed(shown.commands), ...choices].map(indented)].join('\n\n');
    }),
    ...errors.map(({ message }) => `Not read: ${plain(message)}`),
  ];
  return `${parts.join('\n\n')}\n`;
}

/** A name that stands as it is: no markup, no cell's end. */
function code(text: string): string {
  const safe = safeText(text).replaceAll('|', '\\|');
  const ticks = '`'.repeat(longestRun(safe) + 1);
  return ticks.length > 1 ? `${ticks} ${safe} ${ticks}` : `\`${safe}\``;
}

/** Text in which nothing is markup. */
function plain(text: string): string {
  return safeText(text).replace(/[\\`*_{}[\]<>#|~&]/g, '\\$&');
}

function typed(commands: readonly string[]): string[] {
  return commands.length === 0 ? [] : [fenced(commands.join('\n'))];
}

function fenced(lines: string): string {
  const fence = '`'.repeat(Math.max(3, longestRun(lines) + 1));
  return `${fence}sh\n${lines}\n${fence}`;
}

function indented(lines: string): string {
  return lines.replace(/^/gm, '   ');
}

function longestRun(text: string): number {
  return Math.max(0, ...(text.match(/`+/g) ?? []).map((run) => run.length));
}
