import { basename, normalize, resolve } from 'node:path';
import { LosslessNumber, stringify } from 'lossless-json';
import { isObject } from '../../json/json-node.js';
import type { CaseReport, CheckResult } from '../../operations/check/check.js';
import type { CommandCall } from '../../policy/commands/command-call.js';
import { childPointer, type Difference } from '../../policy/check/json-containment.js';
import type { ExplainedDifference, ListChange } from '../../policy/check/list-changes.js';
import { isEmptyObject } from '../../policy/check/update-case.js';
import { jsonValuesOf } from '../labels.js';
import type { RunView } from '../page.js';
import { breakdown, indented, joinSections, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { count, number } from '../words.js';
import { shortened, shortenedLines } from '../long-lists.js';

/** Text output of `check`: the totals, then the failed, crashed and updated cases. */
export function renderCheck({ cases, summary }: CheckResult, view: RunView): string {
  const { green, red, yellow, bold } = view.style.chalk;
  const colors = { passed: green, updated: yellow, failed: red, invalid: red };
  const { shown, rest } = shortened(
    cases.filter(({ status, stderr }) => status === 'failed' || (status === 'invalid' && stderr)),
    'failed cases',
  );
  const blocks = cases.map((report) => {
    // An update is shown in full, because another run would no longer find its differences.
    const isUpdated = report.status === 'updated';
    if (!isUpdated && !shown.includes(report)) return '';
    const lines = isUpdated ? failureLines(report) : failureLines(report, shortenedLines);
    const title = `${colors[report.status](report.status)} ${bold(safeText(caseTitle(report.name, view.call)))}`;
    return `${title}\n${indented(lines.map(safeText))}`;
  });
  const outcome = breakdown(['passed', 'updated', 'failed', 'invalid'], summary, (amount, status) =>
    colors[status](`${amount} ${status}`),
  );
  const skipped = summary.skipped > 0 ? `; ${number(summary.skipped)} skipped by --filter` : '';
  const verdict = `${count(summary.cases, 'case')}${outcome}${skipped}.`;
  return renderResult(
    { verdict, rows: joinSections([...blocks, paragraphs(rest, view.style)]) },
    view,
  );
}

/** A case directly in the given directory is named `.`, which tells a reader nothing. */
export function caseTitle(name: string, { operands = [] }: CommandCall): string {
  if (name !== '.') return name;

  // With several directories, only the working directory has this name.
  const [directory = '.'] = operands.length === 1 ? operands : [];
  const path = normalize(directory).replace(/(.)\/$/, '$1');
  return path === '.' ? basename(resolve()) : path;
}

/** Returns one line per mismatch in a test case, followed by the command's stderr. */
export function failureLines(
  report: Omit<CaseReport, 'error'>,
  shorten: typeof shortenedLines = (lines) => [...lines],
): string[] {
  const { exit, differences = [], stderr = '', notUpdated } = report;
  const lines: string[] = [];
  if (exit && exit.expected !== exit.found) {
    const ending = exit.found === null ? 'termination by a signal' : exit.found;
    const expectation = exit.expected === undefined ? '' : `expected ${exit.expected}, found `;
    lines.push(`exit code: ${expectation}${ending}`);
  }
  lines.push(...shorten(differences.flatMap(differenceLines), 'differences'));
  if (notUpdated !== undefined) lines.push(`not updated: ${notUpdated}`);
  const messages = stderr.split('\n').filter((line) => line !== '');
  return [
    ...lines,
    ...shorten(
      messages.map((line) => `stderr: ${line}`),
      'lines',
    ),
  ];
}

function differenceLines(difference: ExplainedDifference): string[] {
  const { pointer, expected, found, changes } = difference;
  if (isEmptyObject(expected) && isObject(found)) return recordedLines(pointer, found);
  return changes?.map(changeLine) ?? [differenceLine(difference)];
}

/** Lists each value that fills an empty object, so that none is cut off. */
function recordedLines(pointer: string, value: unknown): string[] {
  if (!isObject(value) || isEmptyObject(value)) return [`${pointer}: ${valueText(value)}`];
  return Object.entries(value).flatMap(([key, part]) =>
    recordedLines(childPointer(pointer, key), part),
  );
}

function changeLine(one: ListChange): string {
  const { change, pointer, expected, found } = one;
  if (change === 'modified') return differenceLine(one);
  return `${pointer}: ${change} ${valueText(change === 'added' ? found : expected)}`;
}

function differenceLine({ pointer, expected, found }: Difference): string {
  const place = pointer === '' ? 'the output' : pointer;
  const [expectedPart, foundPart] = withoutCommonStart(expected, found);
  const line = `${place}: expected ${valueText(expectedPart)}, found ${valueText(foundPart)}`;
  if (pointer === '' && typeof found === 'string') return `${line}. Add --json to "args"`;
  // A word of the text output can be a missing key or an expected value.
  const words = [found === undefined ? pointer.split('/').at(-1) : null, expected];
  const word = words.find((one) => typeof one === 'string' && jsonValuesOf(one).length > 0);
  if (typeof word !== 'string') return line;
  return `${line} ("${word}" in text output is ${jsonValuesOf(word).map(valueText).join(' or ')} in JSON)`;
}

const SHOWN_CHARACTERS = 200;
/** The characters that are shown before the first difference between two long strings. */
const CONTEXT_CHARACTERS = 40;

/** Without this, two long strings could be cut off before they differ. */
function withoutCommonStart(expected: unknown, found: unknown): unknown[] {
  if (typeof expected !== 'string' || typeof found !== 'string') return [expected, found];
  let common = 0;
  while (common < expected.length && expected[common] === found[common]) common++;
  if (common < SHOWN_CHARACTERS - CONTEXT_CHARACTERS) return [expected, found];
  return [expected, found].map((text) => `…${text.slice(common - CONTEXT_CHARACTERS)}`);
}

function valueText(value: unknown): string {
  const text = stringify(value);
  if (text === undefined) return 'nothing';
  return text.length <= SHOWN_CHARACTERS ? text : `${text.slice(0, SHOWN_CHARACTERS)}…`;
}

/** JSON output of `check`. Keys inside expected and actual values keep their spelling. */
export function checkDocument(result: CheckResult): object {
  const cases = result.cases.map(({ exit, differences, ...rest }) => ({
    ...rest,
    ...(exit && (exit.expected === undefined ? { newExit: exit.found } : { exit })),
    ...(differences && { differences: differences.map(differenceDocument) }),
  }));
  return { ...result, cases };
}

function differenceDocument({ expected, found, changes, ...rest }: ExplainedDifference): object {
  return {
    ...rest,
    expected: asData(expected),
    found: asData(found),
    ...(changes && { changes: changes.map(differenceDocument) }),
  };
}

/** Converts objects to maps, so that the JSON renderer does not convert keys to snake_case. */
function asData(value: unknown): unknown {
  if (value instanceof LosslessNumber) return Number(value.value);
  if (Array.isArray(value)) return value.map(asData);
  if (typeof value !== 'object' || value === null) return value;
  return new Map(Object.entries(value).map(([key, part]) => [key, asData(part)]));
}
