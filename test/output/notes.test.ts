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
