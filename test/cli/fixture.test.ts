import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { validateDocument, schemaViolations } from '../helpers/cli/schema.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const five = { records: [{ count: 5, value: 'v{n}' }] };

function run(spec: unknown, ...args: string[]) {
  const directory = tempDirectory();
  const path = join(directory, 'spec.json');
  writeFileSync(path, typeof spec === 'string' ? spec : JSON.stringify(spec));
  const answer = malachi(['fixture', path, '--out', join(directory, 'out'), ...args]);
  return { ...answer, directory, names: readdirSync(directory) };
}

test('creates a fixture with the specified corruption', () => {
  const step = { step: 'flip', at: { frame: 2, part: 'payload', plus: 30 }, bit: 0 };
  const { status, stdout, directory } = run({ copies: [{ ...five, damage: [step] }] }, '--json');
  expect(status).toBe(0);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(parseResult(stdout)).toMatchObject({
    files: [{ path: '00000000000000000000.log', bytes: 205 }],
    summary: { copies: 1, files: 1, bytes: 205 },
  });
  const inspected = malachi(['inspect', '--json', join(directory, 'out')]);
  expect(parseResult(inspected.stdout)).toMatchObject({
    files: [{ classification: 'rot', valid_bytes: 82, beyond: { frames: 2 } }],
  });
});

test('accepts an empty output directory and lists the created files', () => {
  const out = tempDirectory();
  const spec = join(fixtures, 'specs', 'golden', 'sealed-with-index.json');
  const { status, stdout } = malachi(['fixture', spec, '--out', out]);
  expect(status).toBe(0);
  expect(stdout).toMatch(/^00000000000000000000\.log +1,980$/m);
  expect(stdout).toMatch(/^Wrote 3 files \(2,300 bytes\) to\s/);
});

const damage = (step: unknown, copy: object = five): unknown => ({
  copies: [{ ...copy, damage: [step] }],
});
const cluster = (over: object): unknown => ({
  cluster: { name: 'c', nodes: [{ name: 'a', path: 'a' }], segments: [], ...over },
});
const segment = (over: object): unknown =>
  cluster({
    segments: [
      {
        topic: 't',
        range: 0,
        segment: 0,
        state: 'active',
        replica_set: ['a'],
        records: [],
        ...over,
      },
    ],
  });

/** Malformed specs, which the published schema also rejects. */
const invalid: [string, unknown, string][] = [
  ['no copies', {}, 'spec.json: expected "copies" or a "cluster"'],
  [
    'both copies and a cluster',
    { copies: [], ...(cluster({}) as object) },
    'expected "copies" or a "cluster"',
  ],
  ['an unknown key', { copies: [{ recrods: [] }] }, '/copies/0/recrods: expected one of the keys'],
  ['an offset below zero', { copies: [{ base_offset: -1 }] }, '/copies/0/base_offset: expected'],
  [
    'a fraction',
    { copies: [{ prealloc_bytes: 1.5 }] },
    '/copies/0/prealloc_bytes: expected a whole',
  ],
  [
    'odd hex',
    { copies: [{ records: [{ value: { hex: 'abc' } }] }] },
    '/records/0/value/hex: expected',
  ],
  [
    'a size without fill or seed',
    { copies: [{ records: [{ value: { size: 1 } }] }] },
    '/records/0/value: expected either "fill" or "seed"',
  ],
  ['an unknown step', damage({ step: 'burn' }), '/damage/0/step: expected one of cut, flip, zero'],
  [
    'a key of another step',
    damage({ step: 'flip', at: 1, by: 2 }),
    '/damage/0/by: expected one of',
  ],
  [
    'a cut with both to and by',
    damage({ step: 'cut', to: 1, by: 2 }),
    '/damage/0: expected "to" or "by"',
  ],
  [
    'a ninth bit',
    damage({ step: 'flip', at: 1, bit: 8 }),
    '/damage/0/bit: expected a whole number',
  ],
  [
    'an unknown part',
    damage({ step: 'flip', at: { frame: 1, part: 'x' } }),
    '/at/part: expected one',
  ],
  ['a topic with a slash', segment({ topic: 'a/b' }), "/segments/0/topic: expected a topic's name"],
  [
    'an unknown state',
    segment({ state: 'half' }),
    '/segments/0/state: expected one of active, sealed',
  ],
];

/** Well-formed specs that cannot be satisfied. */
const impossible: [string, unknown, string][] = [
  [
    'a path outside the fixture',
    { copies: [{ path: '../x' }] },
    '/copies/0/path: expected a path below',
  ],
  [
    'nested copy directories',
    { copies: [{ path: 'a' }, { path: 'a/b' }] },
    '/copies/1: expected a dir',
  ],
  [
    'a roll past the end',
    { copies: [{ ...five, rolls: [6] }] },
    '/rolls/0: expected an offset above',
  ],
  [
    'offsets past 64 bits',
    `{"copies":[{"base_offset":18446744073709551615,"records":[{},{}]}]}`,
    '/copies/0: ',
  ],
  [
    'a cut past the end',
    damage({ step: 'cut', to: 205 }),
    '/damage/0: expected a truncation point inside the 205',
  ],
  ['a flip past the end', damage({ step: 'flip', at: 205 }), '/at: expected inside the 205 bytes'],
  [
    'a hole over the end',
    damage({ step: 'zero', at: 200, size: 6 }),
    '/at: expected 6 bytes inside',
  ],
  [
    'no such frame',
    damage({ step: 'flip', at: { frame: 6 } }),
    '/at: expected a frame from 0 to 5',
  ],
  [
    'no such file',
    damage({ step: 'cut', file: 1, by: 1 }),
    '/file: expected a log file from 0 to 0',
  ],
  [
    'no index',
    damage({ step: 'remove', of: 'index' }),
    '/damage/0: expected an existing "index" file',
  ],
  [
    'a torn frame of full length',
    damage({ step: 'torn', record: {}, size: 39 }),
    '/size: expected fewer than',
  ],
  [
    'a payload that grows before the last frame',
    damage({ step: 'payload', frame: 0, plus: 30, bytes: 'xy' }),
    '/damage/0: expected a payload of at most 31 bytes',
  ],
  [
    'a marker twice',
    damage({ step: 'mark', of: 'sealed' }, { sealed: true }),
    '/damage/0: expected a f',
  ],
  [
    'a missing value file',
    { copies: [{ records: [{ value: { file: 'x' } }] }] },
    '/value/file: expected a file',
  ],
  [
    'an unknown replica',
    segment({ replica_set: ['b'] }),
    '/replica_set/0: expected one of the nodes a',
  ],
  [
    'a copy on an unknown node',
    segment({ copies: { b: {} } }),
    '/copies/b: expected one of the nodes a',
  ],
  [
    'a count above the number of records',
    segment({ copies: { a: { count: 1 } } }),
    '/copies/a/count: expected a whole',
  ],
  [
    'a sealed length above the number of records',
    segment({ state: 'sealed', length: 1 }),
    '/length: expected a whole number from 0 to 0',
  ],
  [
    'nodes that share a directory',
    cluster({
      nodes: [
        { name: 'a', path: 'x' },
        { name: 'b', path: 'x' },
      ],
    }),
    '/nodes/1/path: expected',
  ],
];

describe.each([
  ['malformed', invalid],
  ['impossible', impossible],
])('%s specs', (kind, specs) => {
  test.each(specs)('exits 2 for %s', (_, spec, message) => {
    const { status, stdout, stderr, names } = run(spec);
    expect(stderr).toContain(message);
    expect(stderr).toMatch(/^malachi: .+\n$/);
    expect({ status, stdout, names }).toEqual({ status: 2, stdout: '', names: ['spec.json'] });
    if (kind === 'malformed') expect(validateDocument('fixture-spec', spec)).not.toEqual([]);
  });
});

test('exits 2 if the spec, --out or the parent directory is missing', () => {
  expect(malachi(['fixture', '/no/such.json', '--out', join(tempDirectory(), 'x')]).status).toBe(2);
  const spec = join(fixtures, 'specs', 'golden', 'one-record.json');
  expect(malachi(['fixture', spec]).status).toBe(2);
  expect(malachi(['fixture', spec, '--out', '/no/such/place']).status).toBe(2);
});

test.each([[[]], [['--example', 'spec.json']]])(
  'exits 2 unless it has either a spec or --example: %j',
  (args) => {
    const { status, stderr } = malachi(['fixture', ...args, '--out', join(tempDirectory(), 'x')]);
    expect([status, stderr]).toEqual([2, 'malachi: pass either a spec file or --example\n']);
  },
);

test('exits 3 if the output directory cannot be created', () => {
  const spec = join(fixtures, 'specs', 'golden', 'one-record.json');
  const { status, stdout, stderr } = malachi(['fixture', spec, '--out', '/proc/malachi-fixture']);
  expect(stderr).toMatch(/^malachi: .+\n$/);
  expect({ status, stdout }).toEqual({ status: 3, stdout: '' });
});

describe('refusals (exit 4)', () => {
  const spec = join(fixtures, 'specs', 'golden', 'one-record.json');

  test('refuses to overwrite a file or a non-empty directory', () => {
    const out = tempDirectory();
    writeFileSync(join(out, 'kept'), 'kept');
    for (const path of [out, join(out, 'kept')]) {
      const { status, stderr } = malachi(['fixture', spec, '--out', path]);
      expect(status).toBe(4);
      expect(stderr).toContain('choose another name');
    }
    expect(readdirSync(out)).toEqual(['kept']);
    expect(readFileSync(join(out, 'kept'), 'utf8')).toBe('kept');
  });

  test('refuses to write inside a log directory', () => {
    const root = tempDirectory();
    writeFileSync(join(root, 'malachi.format'), 'format=1\n');
    mkdirSync(join(root, 'events-r0-s0'));
    for (const path of [join(root, 'x'), join(root, 'events-r0-s0', 'x')]) {
      const { status, stderr } = malachi(['fixture', spec, '--out', path]);
      expect(status).toBe(4);
      expect(stderr).toContain('inside the log directory');
    }
    expect(readdirSync(root, { recursive: true }).sort()).toEqual([
      'events-r0-s0',
      'malachi.format',
    ]);
  });
});

test('prints the totals of each node for a large cluster', () => {
  const cwd = tempDirectory();
  const nodes = ['n1', 'n2'].map((name) => ({ name, path: name }));
  const segments = Array.from({ length: 30 }, (_, range) => ({
    topic: 'orders',
    range,
    segment: 0,
    state: 'active',
    start_offset: 0,
    replica_set: ['n1', 'n2'],
    records: [{ count: 1, value: 'v' }],
  }));
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({ cluster: { name: 'c', nodes, segments } }),
  );
  const { stdout } = malachi(['fixture', 'spec.json', '--out', 'out'], { cwd });
  expect(stdout.match(/^\S+/gm)?.sort()).toEqual(['PATH', 'Wrote', 'metadata.json', 'n1/', 'n2/']);
});

test('limits the totals of many separate copies to one screen', () => {
  const cwd = tempDirectory();
  const records = [{ count: 1, value: 'v' }];
  const copies = Array.from({ length: 50 }, (_, n) => ({ path: `orders-r${n}-s0`, records }));
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies }));
  const { stdout } = malachi(['fixture', 'spec.json', '--out', 'out'], { cwd });
  expect(stdout.match(/^orders/gm)).toHaveLength(20);
  expect(stdout).toContain('And 30 more (50 paths in all): see --json.');
});
