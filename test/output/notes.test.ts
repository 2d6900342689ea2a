import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { Output } from '../../src/output/output.js';

const LONG = 'Using the metadata in the Raft state. '.repeat(5).trim();

function linesOf(stream: { isTTY?: true; columns?: number }, ...note: [string, string?]): string[] {
  const stderr = Object.assign(new PassThrough(), stream) as unknown as NodeJS.WriteStream;
  new Output(new PassThrough() as unknown as NodeJS.WriteStream, stderr).note(...note);
  return String(stderr.read()).split('\n').slice(0, -1);
}

test.each([
  { columns: 200, width: 80 },
  { columns: 0, width: 80 },
  { columns: 50, width: 50 },
])('wraps a note at $width on a terminal of $columns columns', ({ columns, width }) => {
  const lines = linesOf({ isTTY: true, columns }, LONG);
  const longest = Math.max(...lines.map(({ length }) => length));
  expect(longest).toBeLessThanOrEqual(width);
  expect(longest).toBeGreaterThan(width - 10);
  expect(lines.join(' ')).toBe(LONG);
});

test('writes a redirected note as one line', () => {
  expect(linesOf({}, LONG, 'chmod go= file')).toEqual([`${LONG} chmod go= file`]);
});

test('never wraps a command', () => {
  const terminal = { isTTY: true, columns: 40 } as const;
  expect(linesOf(terminal, `  Next: ${LONG}`)).toEqual([`  Next: ${LONG}`]);
  expect(linesOf(terminal, 'Run:', LONG)).toEqual(['Run:', `  ${LONG}`]);
});

function errorLinesOf(stream: { isTTY?: true; columns?: number }, text: string): string[] {
  const stderr = Object.assign(new PassThrough(), stream) as unknown as NodeJS.WriteStream;
  new Output(new PassThrough() as unknown as NodeJS.WriteStream, stderr).error(text);
  return String(stderr.read()).split('\n').slice(0, -1);
}

test('wraps an error only on a terminal', () => {
  const lines = errorLinesOf({ isTTY: true, columns: 200 }, LONG);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect(lines.join(' ')).toBe(`malachi: ${LONG}`);
  expect(errorLinesOf({}, LONG)).toEqual([`malachi: ${LONG}`]);
});

test.each([
  ['', '/mnt/old disk/n1/log:', 'refused'],
  ["The node's state is old. Run", '"ssh -o BatchMode=yes n1 true".', "It's quick"],
  ['Then run', 'malachi diagnose v/n1 --plan-out plan.json --rebuild-raft', 'on all volumes'],
  ['Unknown (see:', 'malachi help restore)', 'now'],
  ['Resume with', "--quarantine '/mnt/my backups'.", 'Then check'],
])('does not break %s %s', (before, unbroken, after) => {
  const text = `${before} ${unbroken} ${after}`.trim();
  const lines = errorLinesOf({ isTTY: true, columns: 10 }, text);
  expect(lines).toContain(unbroken);
  expect(lines.join(' ')).toBe(`malachi: ${text}`);
});
