import { itemAt, sumOf } from '../basics/lists.js';
import type { CaseReport, CheckResult } from '../operations/check/check.js';
import { failureLines } from './pages/check.js';

/** Renders the result of `check` as JUnit XML. */
export function renderJunit(result: CheckResult, suite: string): string {
  const { cases, summary } = result;
  const elapsedMs = sumOf(cases, (report) => report.elapsedMs);
  const counts = `tests="${summary.cases}" failures="${summary.failed}" errors="${summary.invalid}"`;
  const attributes = `${counts} time="${seconds(elapsedMs)}"`;
  const body = cases.map(caseElement).join('');
  return (
    `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites ${attributes}>\n` +
    `  <testsuite name="${escapeXml(suite)}" ${attributes}>\n${body}  </testsuite>\n</testsuites>\n`
  );
}

function caseElement(report: CaseReport): string {
  const start = `    <testcase classname="malachi" name="${escapeXml(report.name)}" time="${seconds(report.elapsedMs)}"`;
  if (report.status === 'passed' || report.status === 'updated') return `${start}/>\n`;
  const lines = report.error ? [report.error.message] : failureLines(report);
  const element = report.status === 'failed' ? 'failure' : 'error';
  const message = escapeXml(itemAt(lines, 0));
  const text = escapeXml(lines.join('\n'));
  return `${start}>\n      <${element} message="${message}">${text}</${element}>\n    </testcase>\n`;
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
