import { sumOf } from '../../basics/lists.js';
import type { ScrubAnswer, FindingAnswer } from '../../operations/scrub/scrub-answer.js';
import { paragraph, paragraphs } from '../prose.js';
import { safeText } from '../safe-text.js';
import { type Style } from '../style.js';
import { bytesInUnits, count, number, sentenceList, wrap } from '../words.js';

/** The answer for a person: each open finding, what was skipped, and how far the run came. */
export function renderScrub(answer: ScrubAnswer, style: Style): string {
  const skips = answer.skipped.map(({ path, reason }) =>
    entry(`Skipped ${safeText(path)}: ${reason}`, style),
  );
  const findings = answer.findings.map((finding) => findingText(finding, style));
  const lines = [
    ...leftOutLines(answer, style),
    summaryLine(answer),
    ...absentLines(answer),
    ...ageLines(answer),
    ...goalLines(answer),
  ];
  const prose = lines.map((line) => paragraph(line, style));
  const next = answer.findings.length > 0 ? 'What to do about each: malachi explain KIND\n' : '';
  return [...findings, ...skips, ...prose, next].join('');
}

function findingText(finding: FindingAnswer, style: Style): string {
  const { path, kind, position, offset, firstSeen, lastSeenGood, detail } = finding;
  const place = [
    ...(position === null ? [] : [`byte ${number(position)}`]),
    ...(offset === null ? [] : [`offset ${offset}`]),
  ].join(', ');
  const history = lastSeenGood === null ? 'never seen good' : `last seen good ${lastSeenGood}`;
  const at = place === '' ? '' : ` at ${place}`;
  return (
    entry(`${style.chalk.red(kind)}${at}: ${safeText(path)}`, style) +
    paragraphs([detail, `first seen ${firstSeen}, ${history}`], style, 2)
  );
}

/** Off a terminal a path stays on the line that says what is wrong with it, for `grep`. */
function entry(text: string, { columns }: Style): string {
  return `${wrap(text, columns - 2).join('\n  ')}\n`;
}

function summaryLine(answer: ScrubAnswer): string {
  const { summary, filesChecked, bytesChecked, filesKnown, bytesKnown, complete } = answer;
  const kinds = Object.entries(summary)
    .filter(([kind, cases]) => kind !== 'open' && cases > 0)
    .map(([kind, cases]) => `${number(cases)} ${kind}`);
  const others = nodesTotal(answer, 'filesUnsealed') > 0 ? ' in the others' : '';
  const openText =
    kinds.length === 0 ? `No finding is open${others}` : `Open: ${sentenceList(kinds)}`;
  const ending = complete ? '' : '; the time was over before the others had their turn';
  const scope = answer.nodes.every(({ listed }) => listed) ? '' : ' that could be listed';
  return (
    `${openText}. Checked ${number(filesChecked)} of ${count(filesKnown, 'sealed file')}${scope}, ` +
    `${bytesInUnits(bytesChecked)} of ${bytesInUnits(bytesKnown)}, in ` +
    `${(answer.elapsedMs / 1000).toFixed(1)} s${ending}.`
  );
}

/** What "no finding" says nothing of comes first: nobody is to take it for more than it is. */
function leftOutLines(answer: ScrubAnswer, { chalk }: Style): string[] {
  const files = nodesTotal(answer, 'filesUnsealed');
  if (files === 0) return [];
  const bytes = nodesTotal(answer, 'bytesUnsealed');
  const filesText = `${number(files)} of ${count(answer.filesKnown + files, 'file')}`;
  const extent = `${filesText}, ${bytesInUnits(bytes)} of ${bytesInUnits(answer.bytesKnown + bytes)}`;
  const doubtful = nodesTotal(answer, 'filesDoubtful');
  if (doubtful === 0) {
    return [`Not checked: ${extent}, still written to. "malachi inspect" reads those too.`];
  }
  const hint =
    doubtful === files
      ? `Give --metadata: nothing else tells whether ${files === 1 ? 'it is' : 'they are'} sealed.`
      : `${number(doubtful)} of them may be sealed: metadata of all topics tells.`;
  return [`${chalk.yellow('NOT CHECKED:')} ${extent}. ${hint}`];
}

function absentLines(answer: ScrubAnswer): string[] {
  const absent = nodesTotal(answer, 'copiesAbsent');
  if (absent === 0) return [];
  const copies = `${count(absent, 'sealed segment')} of the metadata ${absent === 1 ? 'has' : 'have'}`;
  return [`Not judged: ${copies} no file here. "malachi compare" tells whether the copy is lost.`];
}

/** Over the nodes of which it is known. */
function nodesTotal(
  { nodes }: ScrubAnswer,
  key: 'filesUnsealed' | 'bytesUnsealed' | 'filesDoubtful' | 'copiesAbsent',
): number {
  return sumOf(
    nodes.map((node) => node[key]).filter((value) => value !== null),
    Number,
  );
}

function ageLines({ oldestCheck, neverChecked }: ScrubAnswer): string[] {
  const never = neverChecked > 0 ? `; ${number(neverChecked)} never checked` : '';
  return oldestCheck === null ? [] : [`The oldest check is of ${oldestCheck}${never}.`];
}

function goalLines({ pass }: ScrubAnswer): string[] {
  if (pass.reachesGoal) return [];
  const rate = (bytes: number): string => `${bytesInUnits(bytes)}/s`;
  return [
    `At ${rate(pass.bytesPerSecond)} a pass over all takes ${days(pass.seconds)}; ` +
      `the goal of ${days(pass.goalSeconds)} needs at least ${rate(pass.neededBytesPerSecond)}.`,
  ];
}

function days(seconds: number): string {
  return seconds >= 86400 ? `${(seconds / 86400).toFixed(1)} days` : `${number(seconds)} s`;
}
