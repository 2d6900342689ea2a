import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { displayWidth } from '../../src/output/table-layout.js';
import { renderTable, Table } from '../../src/output/table.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 30 };
const columns = [{ head: 'COPY', flexible: true }, { head: 'BYTES' }] as const;

test('abbreviates the flexible column to fit the terminal', () => {
  const rows = [
    ['a-topic-of-a-long-name-r0-s1/n1', '1'],
    ['b-topic-of-a-long-name-r0-s2/n1', '2'],
  ];
  const lines = renderTable(columns, rows, style).trimEnd().split('\n');
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(30);
  expect(lines[1]).toMatch(/^a-t.*….*s1\/n1 +1$/);
});

test('does not abbreviate distinct names that would become identical', () => {
  const rows = ['13', '23', '33'].map((seq) => [`events-r0-s${seq}/malachi@n1.example.org`, '1']);
  const text = renderTable(columns, rows, style);
  for (const [name = ''] of rows) expect(text).toContain(`${name}  1\n`);
  expect(text).not.toContain('…');
  const [row = []] = rows;
  expect(renderTable(columns, [row, row], style).match(/…/g)).toHaveLength(2);
});

const CLOUD = '.eu-central-1.compute.internal';
const COPIES = [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'COPY', nodes: true },
  { head: 'TO DO', nodes: true },
] as const;

test('omits the common parts of node names when the table is too wide', () => {
  const nodes = ['a', 'b'].map((host) => `malachi@ip-10-0-1-${host}${CLOUD}`);
  const rows = nodes.map((node) => ['bills-r0-s0', node, `repair from ${nodes[0] ?? ''}`]);
  const wide = renderTable(COPIES, rows, { ...style, columns: 160 });
  for (const node of nodes) expect(wide).toContain(node);
  expect(renderTable(COPIES, rows, { ...style, columns: 80 }).split('\n')).toEqual([
    'SEGMENT      COPY         TO DO',
    'bills-r0-s0  ip-10-0-1-a  repair from ip-10-0-1-a',
    'bills-r0-s0  ip-10-0-1-b  repair from ip-10-0-1-a',
    `Full node names: malachi@NAME${CLOUD}`,
    '',
  ]);
});

test('keeps unrelated node names and donor paths unabbreviated', () => {
  const rows = [
    ['bills-r0-s0', 'malachi@10.0.0.1', 'kept/malachi@n1.bills-r0-s0.0-0.20261217T133317.613Z'],
    ['bills-r0-s0', 'spare@b.example.org', 'nothing'],
  ];
  const text = renderTable(COPIES, rows, style);
  for (const cell of rows.flat()) expect(text).toContain(cell);
});

test('prints a long segment name once, as a heading above its copies', () => {
  const names = ['1', '2'].map((n) => `a-${n}-topic-of-a-very-long-name-r0-s0`);
  const rows = names.flatMap((name) => [
    [name, 'malachi@n1', 'nothing'],
    [name, 'malachi@n2', 'repair'],
  ]);
  expect(renderTable(COPIES, rows, style).split('\n')).toEqual([
    'SEGMENT',
    '  COPY  TO DO',
    names[0],
    '  n1    nothing',
    '  n2    repair',
    names[1],
    '  n1    nothing',
    '  n2    repair',
    'Full node names: malachi@NAME',
    '',
  ]);
});

test.each([100, 101, 1000])('aligns wide characters throughout a table of %i rows', (length) => {
  const names = ['分區-r0-s0', 'a-r0-s0', 'a-topic-r0-s1'];
  const rows = Array.from({ length }, (_, n) => [names[n % 3] ?? '', String(n)]);
  const lines = renderTable(columns, rows, { ...style, columns: Infinity }).split('\n');
  const padded = (name: string): string => name + ' '.repeat(13 - displayWidth(name));
  expect(lines).toEqual([
    `${padded('COPY')}  BYTES`,
    ...rows.map(([name = '', bytes]) => `${padded(name)}  ${bytes}`),
    '',
  ]);
});

test('renders 40,000 rows without timing out', () => {
  // cli-table3 would take minutes for this many rows.
  const rows = Array.from({ length: 40_000 }, (_, n) => [`events-r0-s${n}`, String(n)]);
  const text = renderTable(columns, rows, { ...style, columns: Infinity });
  expect(text.endsWith('events-r0-s39999  39999\n')).toBe(true);
});

test.each([30, Infinity])(
  'streams a long listing in the format of a short table at width %d',
  (width) => {
    const coloured = { chalk: new Chalk({ level: 1 }), columns: width };
    const heads = [
      { head: 'SEGMENT', title: true },
      { head: 'BYTES', align: 'right' },
      { head: 'NOTE' },
    ] as const;
    const rows = [
      ['分區-with-a-very-long-name-r0-s0', '1', { text: 'rot', paint: coloured.chalk.red }],
      ['a-r0-s1', '1,000,000', ''],
    ];
    const short = renderTable(heads, rows, coloured);
    const table = new Table(heads, coloured);
    const streamed = Array.from({ length: 501 }, () => rows)
      .flat()
      .map((row) => table.add(row))
      .join('');
    expect(streamed.slice(0, short.length)).toBe(short);
    expect(streamed.match(/a-r0-s1/g)).toHaveLength(500);
    expect(table.end().match(/a-r0-s1/g)).toHaveLength(1);
  },
);
