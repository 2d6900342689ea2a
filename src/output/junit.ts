import { itemAt, sumOf } from '../basics/lists.js';
import type { CaseReport, CheckResult } from '../operations/check/check.js';
import { failureLines } from './pages/check.js';

type TestCase = Omit<CaseReport, 'error'> & { readonly error?: { readonly message: string } };

/** Renders the result of `check` as JUnit XML. An error outside any case becomes a test of its own. */
export function renderJunit({ cases, errors }: CheckResult, suite: string): string {
  const ofCases = new Set(cases.map(({ error }) => error));
  const others = errors.filter((error) => !ofCases.has(error));
  return renderSuite(
    [...cases, ...others.map(({ path, message }) => errorCase(path, message))],
    suite,
  );
}

/** Renders the report of a run that has no result. */
export function renderJunitError(message: string): string {
  return renderSuite([errorCase('check', message)], 'check');
}

function errorCase(name: string, message: string): TestCase {
  return { name, status: 'invalid', elapsedMs: 0, error: { message } };
}

function renderSuite(cases: readonly TestCase[], suite: string): string {
  const elapsedMs = sumOf(cases, (report) => report.elapsedMs);
  const having = (status: string): number => cases.filter((one) => one.status === status).length;
  const counts = `tests="${cases.length}" failures="${having('failed')}" errors="${having('invalid')}"`;
  const attributes = `${counts} time="${seconds(elapsedMs)}"`;
  const body = cases.map(caseElement).join('');
  return (
    `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites ${attributes}>\n` +
    `  <testsuite name="${escapeXml(suite)}" ${attributes}>\n${body}  </testsuite>\n</testsuites>\n`
  );
}

function caseElement(report: TestCase): string {
  const start = `    <testcase classname="malachi" name="${escapeXml(report.name)}" time="${seconds(report.elapsedMs)}"`;
  const children = [...failureElements(report), ...warningElements(report)];
  if (children.length === 0) return `${start}/>\n`;
  return `${start}>\n${children.map((child) => `      ${child}\n`).join('')}    </testcase>\n`;
}

function failureElements(report: TestCase): string[] {
  if (report.status === 'passed' || report.status === 'updated') return [];
  const lines = [...(report.error ? [report.error.message] : []), ...failureLines(report)];
  const element = report.status === 'failed' ? 'failure' : 'error';
  const message = escapeXml(itemAt(lines, 0));
  const text = escapeXml(lines.join('\n'));
  return [`<${element} message="${message}">${text}</${element}>`];
}

function warningElements({ warning }: TestCase): string[] {
  return warning === undefined ? [] : [`<system-err>warning: ${escapeXml(warning)}</system-err>`];
}

function seconds(milliseconds: number): string {
  return (milliseconds / 1000).toFixed(3);
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

// Characters that XML 1.0 forbids, even as character references.
const INVALID_XML_CHARACTERS =
  /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g;

/** Escapes element or attribute text. Forbidden characters become U+FFFD. */
function escapeXml(text: string): string {
  return text
    .replace(INVALID_XML_CHARACTERS, '\ufffd')
    .replace(/[&<>"]/g, (char) => ENTITIES[char] ?? char);
}
