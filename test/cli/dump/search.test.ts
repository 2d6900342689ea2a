import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseTime } from '../../../src/cli/options/parsers.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { encodeFrame, type SegmentRecord } from '../../../src/format/frame/frame.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { writeBatches } from '../../helpers/clusters/batch-copy.js';
import { framesOf, logName, recordAt, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom } from '../../helpers/records/random.js';

interface Row {
  readonly segment: string;
  readonly path: string;
  readonly offset: number;
}

async function search(...args: string[]) {
  const result = await runInProcess(['dump', '--format', 'ndjson', ...args]);
  const lines = result.stdout.split('\n').filter((line) => line !== '');
  const rows = lines.map((line) => JSON.parse(line) as Row);
  return { ...result, rows, places: rows.map(({ segment, offset }) => `${segment}@${offset}`) };
}

/** Creates a log directory with the offsets 0 and 1 in each of the segment directories. */
function rootWith(...directories: string[]): string {
  const root = tempDirectory();
  for (const directory of directories) writeLog(join(root, directory), 0, framesOf(0, 2));
  return root;
}

test('agrees with a plain filter across shards, formats and unordered timestamps', async () => {
  const random = randomFrom(7);
  const root = tempDirectory();
  const searchedKeys = ['k1', 'k2', 'k11', 'é'];
  const keys = [null, '', ...searchedKeys];
  const all: { topic: string; place: string; key: string | null; time: number }[] = [];
  for (const [topic, shard] of [
    ['a', 'shard_1'],
    ['a-r0', 'shard_0'],
  ] as const) {
    for (const [at, codec] of ([null, 'none', 'zstd'] as const).entries()) {
      const segment = `${topic}-r0-s${9 + at}`;
      for (const base of [40 * at, 40 * at + 20]) {
        const frames = Array.from({ length: 20 }, (_, n) => {
          const [key = null, time] = [keys[random(keys.length)], random(50)];
          all.push({ topic, place: `${segment}@${base + n}`, key, time });
          const record: SegmentRecord = {
            ...recordAt(base + n),
            timestamp: BigInt(time),
            key: key === null ? null : Buffer.from(key),
            headers: random(2) ? [] : [{ key: Buffer.from('k1'), value: Buffer.from('k2') }],
          };
          return encodeFrame(record);
        });
        const stored = codec ? [...packBatches(frames, { codec, batchRecords: 3 })] : frames;
        writeLog(join(root, shard, segment), base, Buffer.concat(stored));
      }
    }
  }
  let matches = 0;
  for (let run = 0; run < 40; run++) {
    const maybe = <T>(value: T): T | null => (random(2) ? value : null);
    const topic = maybe(random(2) ? 'a' : 'a-r0');
    const key = maybe(searchedKeys[random(searchedKeys.length)] ?? null);
    const since = maybe(random(30));
    const until = maybe((since ?? 0) + random(20));
    const limit = maybe(1 + random(30));
    const isReversed = random(3) === 0;
    const args = Object.entries({ topic, key, since, until, limit }).flatMap(([name, value]) =>
      value === null ? [] : [`--${name}`, String(value)],
    );
    const expected = all
      .filter((record) => (topic ?? record.topic) === record.topic)
      .filter((record) => (key ?? record.key) === record.key)
      .filter(({ time }) => time >= (since ?? 0) && time < (until ?? Infinity))
      .map(({ place }) => place);
    if (isReversed) expected.reverse();
    const result = await search(root, ...args, ...(isReversed ? ['--reverse'] : []));
    expect(result.places, args.join(' ')).toEqual(expected.slice(0, limit ?? Infinity));
    expect([result.exitCode, result.stderr]).toEqual([0, '']);
    matches += result.places.length;
  }
  expect(matches).toBeGreaterThan(200);
});

test('reports the same corruption in batch files with and without a filter', async () => {
  const root = tempDirectory();
  for (let n = 0; n < 12; n++) writeBatches(randomFrom(n), join(root, `a-r0-s${n}`), 60);
  const problemsOf = async (...args: string[]) => {
    const { stdout } = await runInProcess(['dump', root, '--json', ...args]);
    const { damages, gaps } = JSON.parse(stdout) as { damages: unknown[]; gaps: unknown[] };
    return { damages, gaps };
  };
  const expected = await problemsOf();
  expect(expected.damages.length).toBeGreaterThan(5);
  expect(await problemsOf('--key', 'absent')).toEqual(expected);
});

test('shows the segment in tables and JSON, but only for a log directory', async () => {
  const root = rootWith('orders-r0-s4');
  expect((await runInProcess(['dump', root, '--limit', '1'])).stdout.split('\n')).toEqual([
    'SEGMENT           OFFSET  TIMESTAMP                 KEY               VALUE',
    'orders-r0-s4           0  2023-11-14T22:13:20.000Z  -                 value',
    '',
  ]);
  const path = join(root, 'orders-r0-s4', logName(0));
  expect((await search(root)).rows[0]).toMatchObject({ segment: 'orders-r0-s4', path });
  expect((await search(dirname(path))).stdout).toMatch(/^\{"offset":0,/);
  expect(schemaViolations((await runInProcess(['dump', root, '--json'])).stdout)).toEqual([]);
});

test('distinguishes replicas in a parent of log directories', async () => {
  const { stdout } = await runInProcess(['dump', rootWith('n1/a-r0-s0', 'n2/a-r0-s0')]);
  expect(stdout.match(/^n\S+/gm)).toEqual(['n1/a-r0-s0', 'n1/a-r0-s0', 'n2/a-r0-s0', 'n2/a-r0-s0']);
});

describe('searches that may miss records', () => {
  test('continues after a corrupt segment and does not claim that nothing matches', async () => {
    const root = rootWith('a-r0-s0', 'a-r0-s1');
    expect((await runInProcess(['dump', root, '--key', 'k'])).stdout).toBe(
      'No matching records.\n',
    );
    const path = join(root, 'a-r0-s0', logName(0));
    writeFileSync(path, readFileSync(path).fill(1, 12, 20));
    expect(await search(root, '--since', '0')).toMatchObject({
      exitCode: 1,
      places: ['a-r0-s1@0', 'a-r0-s1@1'],
    });
    const { exitCode, stdout, stderr } = await runInProcess(['dump', root, '--key', 'k']);
    expect([exitCode, stdout]).toEqual([1, '']);
    expect(stderr).toContain(`${path}: bad_crc at byte 0`);
    expect(stderr).toContain('The search is incomplete');
  });

  test('reports unreadable segments unless they belong to another topic', async () => {
    const root = rootWith('a-r0-s2', 'b-r0-s0');
    mkdirSync(join(root, 'a-r0-s0', logName(0)), { recursive: true });
    symlinkSync('missing', join(root, 'a-r0-s1'));
    const result = await search(root, '--topic', 'a');
    expect(result).toMatchObject({ exitCode: 3, places: ['a-r0-s2@0', 'a-r0-s2@1'] });
    expect(result.stderr).toMatch(/a-r0-s0.*is a directory/);
    expect(result.stderr).toMatch(/a-r0-s1: symbolic link/);
    expect(await search(root, '--topic', 'b')).toMatchObject({ exitCode: 0, stderr: '' });
  });

  test('reports an absent topic and directories without a topic', async () => {
    const { exitCode, stderr } = await search(rootWith('a-r0-s0', 'old'), '--topic', 'b');
    expect(exitCode).toBe(0);
    expect(stderr).toContain('Found no log files of topic b.');
    expect(stderr).toContain('old: not searched');
  });

  test('finds no record in an empty time window, and says why', async () => {
    const window = ['--since', '2026-01-01', '--until', '2026-01-01'];
    const { exitCode, stderr } = await search(rootWith('a-r0-s0'), ...window);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('which is exclusive')]);
  });

  test('rejects a reversed time range', async () => {
    const { exitCode, stderr } = await search(rootWith('a-r0-s0'), '--since', '2', '--until', '1');
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('later than --until')]);
  });
});

describe('parseTime', () => {
  test.each([
    ['1700000000000', 1_700_000_000_000n],
    ['2023-11-14', 1_699_920_000_000n],
    ['2023-11-14T22:13', 1_699_999_980_000n],
    ['2023-11-14 22:13:20.5Z', 1_700_000_000_500n],
    ['2023-11-14T22:13:20.000001Z', 1_700_000_000_001n],
    ['2023-11-15T03:43:20+05:30', 1_700_000_000_000n],
    ['2023-11-14T19:13:20-03', 1_700_000_000_000n],
  ])('parses %s', (text, expected) => {
    expect(parseTime(text)).toBe(expected);
  });

  test.each([
    '',
    '-1',
    '1e3',
    '2023',
    '20231114',
    'Nov 14',
    '2023-02-30',
    '2023-13-01',
    '2023-11-14T25:00Z',
  ])('rejects %j', (text) => {
    expect(() => parseTime(text)).toThrow('ISO 8601');
  });

  test.each([
    ['0', 'the epoch'],
    ['946684799', '1999 in seconds'],
    ['946684800', '2000 in seconds'],
    ['999999999999999', '2001 in microseconds'],
    ['999999999999999999', '2001 in nanoseconds'],
    ['4133980800', '2101 in seconds'],
    ['9999999999', '2286 in seconds'],
    ['946684800000', '2000 in milliseconds'],
    ['99999999999999', '1973 in microseconds'],
    ['9007199254740991', '2255 in microseconds'],
    ['9223372036854775807', '2262 in nanoseconds'],
    ['18446744073709551615', 'the largest timestamp'],
    ['20261325', 'a compact date with month 13'],
  ])('takes %s (%s) for milliseconds', (text) => {
    expect(parseTime(text)).toBe(BigInt(text));
  });

  test.each([1, 2, 3, 5, 7, 9, 11, 13, 15, 17, 18, 20])(
    'takes every number of %i digits for milliseconds, as 0.2.0 does',
    (length) => {
      for (const text of ['9'.repeat(length), '1798193200'.padStart(length, '0').slice(0, length)])
        expect(parseTime(text)).toBe(BigInt(text));
    },
  );

  test.each([
    ['1000000000', '2001 in seconds'],
    ['4133980799', '2100 in seconds'],
    ['1798193200000000', '2026 in microseconds'],
    ['1798193200000000000', '2026 in nanoseconds'],
    ['202612', 'a compact month'],
    ['2026122510', 'a compact hour'],
    ['202612251007', 'a compact minute'],
    ['20261225100721', 'a compact second'],
  ])('refuses %s (%s) unless it has a unit', (text) => {
    expect(() => parseTime(text)).toThrow('with its unit');
    expect(parseTime(`${text}ms`)).toBe(BigInt(text));
  });
});

test('inspect --by-topic totals each topic across shards and files', async () => {
  const root = rootWith('shard_0/b-r0-s0', 'shard_0/b-r1-s0', 'shard_1/a-r0-s0', 'shard_1/old');
  writeLog(join(root, 'shard_0/b-r0-s0'), 2, Buffer.concat([framesOf(2, 3), Buffer.alloc(100)]));
  const { stdout } = await runInProcess(['inspect', root, '--by-topic', '--json']);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout)).toMatchObject({
    topics: [
      { topic: 'a', segments: 1, files: 1, records: 2, valid_bytes: 88, file_bytes: 88 },
      { topic: 'b', segments: 2, files: 3, records: 5, valid_bytes: 220, file_bytes: 320 },
      { topic: null, records: 2, logical_bytes: 88 },
    ],
  });
  const text = await runInProcess(['inspect', root, '--by-topic']);
  expect(text.stdout.split('\n').slice(0, 4)).toEqual([
    'TOPIC      SEGMENTS  RECORDS  VALID BYTES  FILE BYTES',
    'a                 1        2           88          88',
    'b                 2        5          220         320',
    '(unknown)         1        2           88          88',
  ]);
  expect((await runInProcess(['inspect', root, '--json'])).stdout).not.toContain('"topics"');
});
