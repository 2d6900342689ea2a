import { basename, normalize, resolve } from 'node:path';
import { LosslessNumber, stringify } from 'lossless-json';
import type { CaseReport, CheckResult } from '../../operations/check/check.js';
import type { CommandCall } from '../../policy/common/command-call.js';
import type { Difference } from '../../policy/common/json-containment.js';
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
    lines.push(`exit code: expected ${exit.expected}, found ${ending}`);
  }
  lines.push(...shorten(differences.map(differenceLine), 'differences'));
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

function differenceLine({ pointer, expected, found }: Difference): string {
  const place = pointer === '' ? 'the output' : pointer;
  if (Array.isArray(expected) && Array.isArray(found)) {
    const elements = count(expected.length, 'element');
    return `${place}: expected ${elements}, found ${number(found.length)}: ${valueText(found)}`;
  }
  const line = `${place}: expected ${valueText(expected)}, found ${valueText(found)}`;
  if (pointer === '' && typeof found === 'string') return `${line}. Add --json to "args"`;
  // A word of the text output can be a missing key or an expected value.
  const words = [found === undefined ? pointer.split('/').at(-1) : null, expected];
  const word = words.find((one) => typeof one === 'string' && jsonValuesOf(one).length > 0);
  if (typeof word !== 'string') return line;
  return `${line} ("${word}" in text output is ${jsonValuesOf(word).map(valueText).join(' or ')} in JSON)`;
}

const SHOWN_CHARACTERS = 200;

function valueText(value: unknown): string {
  const text = stringify(value);
  if (text === undefined) return 'nothing';
  return text.length <= SHOWN_CHARACTERS ? text : `${text.slice(0, SHOWN_CHARACTERS)}…`;
}

/** JSON output of `check`. Keys inside expected and actual values keep their spelling. */
export function checkDocument(result: CheckResult): object {
  const cases = result.cases.map(({ differences, ...rest }) => ({
    ...rest,
    ...(differences && {
      differences: differences.map(({ pointer, expected, found }) => ({
        pointer,
        expected: asData(expected),
        found: asData(found),
      })),
    }),
  }));
  return { ...result, cases };
}

/** Converts objects to maps, so that the JSON renderer does not convert keys to snake_case. */
function asData(value: unknown): unknown {
  if (value instanceof LosslessNumber) return Number(value.value);
  if (Array.isArray(value)) return value.map(asData);
  if (typeof value !== 'object' || value === null) return value;
  return new Map(Object.entries(value).map(([key, part]) => [key, asData(part)]));
}
