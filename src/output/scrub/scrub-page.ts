import { basename } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { ScrubResult, ScrubFindingResult } from '../../operations/scrub/scrub-result.js';
import { paragraph, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { offer } from '../../policy/commands/candidate.js';
import type { Style } from '../style.js';
import { bytesInUnits, count, number, sentenceList, wrap } from '../words.js';

/** Text output of `scrub`: open findings, skipped files, and coverage. */
export function renderScrub(result: ScrubResult, style: Style): string {
  const skips = result.skipped.map(({ path, reason }) =>
    entry(`Skipped ${safeText(path)}: ${reason}`, style),
  );
  const findings = result.findings.map((finding) => findingText(finding, style));
  const lines = [
    ...uncheckedLines(result, style),
    ...absentLines(result),
    ...ageLines(result),
    ...goalLines(result),
  ];
  const prose = lines.map((line) => paragraph(line, style));
  const kinds = new Set(result.findings.map(({ kind }) => kind));
  const commands = [...kinds].map((kind) => ({ name: 'explain', operands: [kind] }));
  const parts = {
    verdict: [summaryLine(result), ...failures(result)].join(' '),
    rows: findings.join(''),
    exceptions: [...skips, ...prose].join(''),
    errors: result.errors,
    next: commands.length > 0 ? [offer('To see what to do:', ...commands)] : [],
  };
  return renderResult(parts, { style });
}

/** The reasons for a nonzero exit code other than findings. The details go to stderr. */
function failures({ errors, nodes, state }: ScrubResult): string[] {
  const empty = nodes.filter(({ filesKnown }) => filesKnown === 0).length;
  return [
    ...(errors.length > 0 ? [`${count(errors.length, 'error')} occurred.`] : []),
    ...(empty > 0 ? [`No sealed file was found on ${count(empty, 'node')}.`] : []),
    ...(state.keptAside ? ['The saved state was not fully usable.'] : []),
  ];
}

function findingText(finding: ScrubFindingResult, style: Style): string {
  const { path, kind, position, offset, firstSeen, lastSeenGood, detail } = finding;
  const place = [
    ...(position === null ? [] : [`byte ${number(position)}`]),
    ...(offset === null ? [] : [`offset ${offset}`]),
  ].join(', ');
  const history = lastSeenGood === null ? 'never seen intact' : `last seen intact ${lastSeenGood}`;
  const at = place === '' ? '' : ` at ${place}`;
  return (
    entry(`${style.chalk.red(kind)}${at}: ${safeText(path)}`, style) +
    paragraphs([detail, `first seen ${firstSeen}, ${history}`], style, 2)
  );
}

/** Wraps only on a terminal, so that `grep` finds a path and its problem on the same line. */
function entry(text: string, { columns }: Style): string {
  return `${wrap(text, columns - 2).join('\n  ')}\n`;
}

function summaryLine(result: ScrubResult): string {
  const { summary, filesChecked, bytesChecked, filesKnown, bytesKnown, complete } = result;
  const kinds = Object.entries(summary)
    .filter(([kind, cases]) => kind !== 'open' && cases > 0)
    .map(([kind, cases]) => `${number(cases)} ${kind}`);
  const others = nodesTotal(result, 'filesUnsealed') > 0 ? ' in the checked files' : '';
  const openText =
    kinds.length === 0 ? `No open findings${others}` : `Open: ${sentenceList(kinds)}`;
  const ending = complete ? '' : '; stopped at the time limit';
  const scope = result.nodes.every(({ listed }) => listed) ? '' : ' that could be listed';
  return (
    `${openText}. Checked ${number(filesChecked)} of ${count(filesKnown, 'sealed file')}${scope}, ` +
    `${bytesInUnits(bytesChecked)} of ${bytesInUnits(bytesKnown)}, in ` +
    `${(result.elapsedMs / 1000).toFixed(1)} s${ending}.`
  );
}

function uncheckedLines(result: ScrubResult, { chalk }: Style): string[] {
  const files = nodesTotal(result, 'filesUnsealed');
  if (files === 0) return [];
  const bytes = nodesTotal(result, 'bytesUnsealed');
  const filesText = `${number(files)} of ${count(result.filesKnown + files, 'file')}`;
  const extent = `${filesText}, ${bytesInUnits(bytes)} of ${bytesInUnits(result.bytesKnown + bytes)}`;
  const doubtful = nodesTotal(result, 'filesDoubtful');
  if (doubtful === 0) {
    return [
      `Not checked: ${extent}, still being written. Use "malachi inspect" to check active files.`,
    ];
  }
  const hint =
    doubtful === files
      ? `Pass --metadata to determine whether ${files === 1 ? 'it is' : 'they are'} sealed.`
      : `${number(doubtful)} of them may be sealed. Pass --metadata covering all topics.`;
  return [`${chalk.yellow('NOT CHECKED:')} ${extent}. ${hint}`];
}

/** The absent copies that are no findings yet. The finding of an absent copy has the path of its directory. */
function absentLines(result: ScrubResult): string[] {
  const lost = result.findings.filter(({ path, segment }) => basename(path) === segment);
  const absent = nodesTotal(result, 'copiesAbsent') - lost.length;
  if (absent <= 0) return [];
  const copies = `${count(absent, 'sealed segment')} in the metadata ${absent === 1 ? 'has' : 'have'}`;
  return [
    `Not assessed: ${copies} no file here. ${absent === 1 ? 'It' : 'They'} may have expired: refresh the metadata, and run scrub again.`,
  ];
}

/** Sums a field over the nodes for which it is known. */
function nodesTotal(
  { nodes }: ScrubResult,
  key: 'filesUnsealed' | 'bytesUnsealed' | 'filesDoubtful' | 'copiesAbsent',
): number {
  return sumOf(
    nodes.map((node) => node[key]).filter((value) => value !== null),
    Number,
  );
}

function ageLines({ oldestCheck, neverChecked }: ScrubResult): string[] {
  const never = neverChecked > 0 ? `; ${number(neverChecked)} never checked` : '';
  return oldestCheck === null ? [] : [`Oldest check: ${oldestCheck}${never}.`];
}

function goalLines({ pass }: ScrubResult): string[] {
  if (pass.reachesGoal) return [];
  const rate = (bytes: number): string => `${bytesInUnits(bytes)}/s`;
  return [
    `At ${rate(pass.bytesPerSecond)} a full pass takes ${days(pass.seconds)}; ` +
      `the goal of ${days(pass.goalSeconds)} needs at least ${rate(pass.neededBytesPerSecond)}.`,
  ];
}

function days(seconds: number): string {
  return seconds >= 86400 ? `${(seconds / 86400).toFixed(1)} days` : `${number(seconds)} s`;
}
