import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { shell } from '../../helpers/cli/shell.js';
import { goldenCases, goldenRoot } from '../../helpers/clusters/golden.js';
import {
  frameAt,
  framesOf,
  logName,
  snapshotTree,
  writeLog,
} from '../../helpers/clusters/log-files.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';

const LOG = logName(0);
const golden = (name: string): string => join(goldenRoot, name, LOG);

function inspectOne(path: string) {
  const { stdout } = malachi(['inspect', '--json', path]);
  const answer = parseResult<{
    files: { classification: string; records: number; offsets: { out_of_sequence: number } }[];
  }>(stdout);
  return answer.files[0];
}

describe('recovers every intact record into a clean log', () => {
  test.each([
    'rot-length-up',
    'window-ends-in-zero',
    'rot-middle-frame',
    'rot-middle-frame-prealloc',
    'zero-hole-middle',
    'zero-hole-then-tail',
    'rot-last-frame',
    'rot-first-frame',
  ])('%s', (name) => {
    const expected = goldenCases.find((one) => one.name === name)?.expected;
    const records = (expected?.recover.records ?? 0) + (expected?.beyond.frames ?? 0);
    const output = join(tempDirectory(), LOG);
    const { status, stdout } = malachi(['salvage', golden(name), '--out', output, '--json']);
    expect(status).toBe(1);
    expect(parseResult(stdout)).toMatchObject({
      schema: 'malachi.salvage/1',
      records,
      out: output,
      format: 'log',
      damaged: { count: 1 },
      out_of_sequence: { count: 0, kept: false, list: [] },
    });
    expect(inspectOne(output)).toMatchObject({ classification: 'clean', records });
    // Every output frame must occur verbatim in the source file.
    const source = readFileSync(golden(name));
    const bytes = readFileSync(output);
    for (let at = 0; at < bytes.length;) {
      const end = at + 10 + bytes.readUInt32BE(at + 2);
      expect(source.includes(bytes.subarray(at, end))).toBe(true);
      at = end;
    }
  });
});

test('copies an intact file without its blank tail and exits 0', () => {
  const output = join(tempDirectory(), LOG);
  const { status, stdout, stderr } = malachi(['salvage', golden('prealloc-tail'), '--out', output]);
  expect([status, stderr]).toEqual([0, '']);
  expect(stdout.replace(/\s+/g, ' ')).toContain(
    `5 records (offsets 0 to 4), 205 bytes written to ${output}.`,
  );
  expect(readFileSync(output)).toEqual(readFileSync(golden('five-records')));
});

test('reports out-of-sequence records and includes them on request', () => {
  const directory = tempDirectory();
  const output = join(directory, LOG);
  const { status, stdout } = malachi(['salvage', golden('offsets-repeat'), '--out', output]);
  expect(status).toBe(1);
  expect(stdout).toContain(
    'offset 4 at byte 205: not above the previous salvaged offset; left out',
  );
  expect(stdout.replaceAll('\n', ' ')).toContain(
    'Add --include-out-of-sequence to write the records that were left out, and choose another --out.',
  );
  const all = join(directory, 'all.log');
  const args = ['salvage', golden('offsets-repeat'), '--out', all, '--include-out-of-sequence'];
  const kept = malachi([...args, '--json']);
  expect(parseResult(kept.stdout)).toMatchObject({
    records: 6,
    log_name: LOG,
    out_of_sequence: { count: 1, kept: true, list: [{ position: 205, reason: 'not_above_last' }] },
  });
  expect(readFileSync(all)).toEqual(readFileSync(golden('offsets-repeat')));
});

test('writes the same NDJSON to a file and to stdout', () => {
  const output = join(tempDirectory(), 'records.ndjson');
  malachi(['salvage', golden('rot-middle-frame'), '--out', output, '--format', 'ndjson']);
  const lines = readFileSync(output, 'utf8');
  const offsets = lines
    .trimEnd()
    .split('\n')
    .map((line) => parseResult<{ offset: number }>(line).offset);
  expect(offsets).toEqual([0, 1, 3, 4]);
  const piped = malachi([
    'salvage',
    golden('rot-middle-frame'),
    '--out',
    '-',
    '--format',
    'ndjson',
  ]);
  expect([piped.status, piped.stdout]).toEqual([1, lines]);
  expect(piped.stderr).toContain('missing  offset 2');
  expect(
    malachi(['salvage', golden('rot-middle-frame'), '--out', '-', '-q', '--format', 'ndjson'])
      .stdout,
  ).toBe(lines);
});

describe('refusals', () => {
  /** Creates a sharded log directory with one copy. */
  function logRoot(): { root: string; file: string } {
    const root = join(tempDirectory(), 'data');
    const file = writeLog(join(root, 'shard_0', 'events-r0-s0'), 0, framesOf(0, 3));
    writeFileSync(join(root, 'malachi.format'), 'format=1\n');
    return { root, file };
  }

  test.each([
    ['in the root', 'rescued.log'],
    ['in the copy', 'shard_0/events-r0-s0/00000000000000000003.log'],
    ['in a shard', 'shard_0/rescued.log'],
    ['in a new directory that is named like a copy', 'shard_0/events-r0-s7/rescued.log'],
    ['in a new directory that is named like a shard', 'shard_9/rescued.log'],
    ['in a new directory in a copy', 'shard_0/events-r0-s0/new/rescued.log'],
    ['in a new directory in an empty copy', 'events-r0-s8/new/rescued.log'],
    ['in a new directory', 'rescue/rescued.log'],
    ['in an existing directory', 'other/rescued.log'],
    ['through a link', '../link/rescued.log'],
  ])('refuses output inside a log directory: %s', (_, place) => {
    const { root, file } = logRoot();
    mkdirSync(join(root, 'other'));
    mkdirSync(join(root, 'events-r0-s8'));
    symlinkSync(root, join(root, '..', 'link'));
    const before = snapshotTree(root);
    const output = place.startsWith('..') ? join(dirname(root), place.slice(3)) : join(root, place);
    const { status, stderr } = malachi(['salvage', file, '--out', output]);
    expect([status, stderr]).toEqual([4, expect.stringContaining('refused, it is inside')]);
    expect(snapshotTree(root)).toEqual(before);
  });

  test('recognizes a log directory by its segment directory names', () => {
    const copy = writeLog(join(tempDirectory(), 'events-r0-s0'), 0, framesOf(0, 3));
    expect(malachi(['salvage', copy, '--out', join(dirname(copy), 'new.log')]).status).toBe(4);
    expect(malachi(['salvage', copy, '--out', join(dirname(copy), '..', 'new.log')]).status).toBe(
      4,
    );
    // A log file copied elsewhere for inspection does not make its parent a log directory.
    const file = writeLog(tempDirectory(), 0, framesOf(0, 3));
    expect(malachi(['salvage', file, '--out', join(dirname(file), 'new.log')]).status).toBe(0);
  });

  test('allows a new segment directory outside any log directory', () => {
    const { file } = logRoot();
    const rescue = join(tempDirectory(), 'events-r0-s0');
    expect(malachi(['salvage', file, '--out', join(rescue, LOG)]).status).toBe(0);
    // The directory now contains a log file, so it is protected like any other copy.
    expect(malachi(['salvage', file, '--out', join(rescue, logName(3))]).status).toBe(4);
  });

  test('refuses to overwrite an existing file', () => {
    const output = join(tempDirectory(), LOG);
    writeFileSync(output, 'precious');
    const { status, stderr } = malachi(['salvage', golden('rot-middle-frame'), '--out', output]);
    expect([status, stderr]).toEqual([4, expect.stringContaining('was not overwritten')]);
    expect(readFileSync(output, 'utf8')).toBe('precious');
    expect(readdirSync(dirname(output))).toEqual([LOG]);
  });

  test('refuses a newer format unless --ignore-format is given', () => {
    const { root, file } = logRoot();
    writeFileSync(join(root, 'malachi.format'), 'format=4\n');
    const args = ['salvage', file, '--out', join(tempDirectory(), LOG)];
    expect(malachi(args).status).toBe(4);
    expect(malachi([...args, '--ignore-format']).status).toBe(0);
  });
});

test.each([
  ['no output', [golden('five-records')], /--out/],
  ['no file', ['/none', '--out', '$/new.log'], /no such file/],
  ['a log directory', [goldenRoot, '--out', '$/new.log'], /specify one of its segment directories/],
  ['a directory without files', ['$', '--out', '$/new.log'], /expected a segment directory/],
  [
    'a missing output directory',
    [golden('five-records'), '--out', '$/a/b/new.log'],
    /no directory/,
  ],
  ['two documents on stdout', [golden('five-records'), '--out', '-', '--json'], /--json/],
  ['an unknown format', [golden('five-records'), '--out', '$/new', '--format', 'csv'], /ndjson/],
])('exits 2 for %s', (_, args, message) => {
  const directory = tempDirectory();
  const { status, stderr } = malachi([
    'salvage',
    ...args.map((arg) => arg.replace('$', directory)),
  ]);
  expect(status).toBe(2);
  expect(stderr).toMatch(message);
  expect(readdirSync(directory)).toEqual([]);
});

describe('piped output', () => {
  const RECORDS = 30_000;
  const large = (): string => {
    const bytes = framesOf(0, RECORDS, 'v'.repeat(100));
    bytes.writeUInt8(
      bytes.readUInt8(1000 * frameAt(0, 'v'.repeat(100)).length + 20) ^ 1,
      1000 * frameAt(0, 'v'.repeat(100)).length + 20,
    );
    return writeLog(tempDirectory(), 0, bytes);
  };

  test('delivers every record to a slow reader', () => {
    const file = large();
    const { status, stdout } = shell(
      '"$0" "$1" salvage "$2" --out - | (sleep 0.3; cat) | wc -c',
      file,
    );
    expect(status).toBe(1);
    expect(Number(stdout)).toBe((RECORDS - 1) * frameAt(0, 'v'.repeat(100)).length);
  });

  test('keeps its finding, and is quiet, when the reader closes the pipe', () => {
    const script =
      '"$0" "$1" salvage "$2" --out - --format ndjson | head -n 1; echo "${PIPESTATUS[0]}"';
    const { stdout, stderr } = shell(script, large());
    expect(stdout).toMatch(/^\{"offset":0,.*\}\n1\n$/);
    expect(stderr).toBe('');
  });

  test('exits 3 if the disk is full', () => {
    const { status, stderr } = shell('"$0" "$1" salvage "$2" --out - > /dev/full', large());
    expect(status).toBe(3);
    expect(stderr).toContain('ENOSPC');
  });
});

test('does not modify the source directory', () => {
  const root = tempCopy(goldenRoot);
  const before = snapshotTree(root);
  const output = join(tempDirectory(), 'out.log');
  malachi(['salvage', join(root, 'rot-sealed', LOG), '--out', output]);
  expect(existsSync(output)).toBe(true);
  expect(snapshotTree(root)).toEqual(before);
});
