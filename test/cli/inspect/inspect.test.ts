import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bareEnvironment, bin, malachi, parseResult } from '../../helpers/cli/cli.js';
import { suggestedCommands } from '../../helpers/cli/shell.js';
import { fixtures, goldenCases, goldenRoot } from '../../helpers/clusters/golden.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { golden, inspectJson, LOG } from '../../helpers/operations/inspecting.js';

describe('JSON output', () => {
  test('classifies every golden case as the server does', () => {
    const { status, answer } = inspectJson(goldenRoot);
    expect(status).toBe(1);
    expect(answer.schema).toBe('malachi.inspect/1');
    expect(answer.files.map((file) => file.segment).sort()).toEqual(
      goldenCases.map(({ name }) => name).sort(),
    );
    for (const { name, expected } of goldenCases) {
      const recover = expected.recover;
      const file = answer.files.find(({ segment }) => segment === name);
      expect(file).toMatchObject({
        valid_bytes: recover.valid_bytes,
        records: recover.records,
        halt: recover.halt,
        classification: recover.classification,
        action: recover.action,
        integrity: recover.integrity,
      });
      expect(BigInt(file?.['next_offset'] as number)).toBe(recover.next_offset);
      const { frames } = expected.beyond;
      if (['clean', 'blank'].includes(recover.classification))
        expect([file?.['beyond'], frames], name).toEqual([null, 0]);
      else expect(file?.['beyond'], name).toMatchObject({ frames });
    }
  });

  test('preallocation changes what counts as unreadable', () => {
    const { answer } = inspectJson(
      golden('rot-middle-frame-prealloc'),
      '--prealloc-bytes',
      '131072',
    );
    const expected = goldenCases.find(({ name }) => name === 'rot-middle-frame-prealloc')?.expected;
    expect(answer.files[0]?.['integrity']).toEqual(expected?.recover_preallocated.integrity);
  });

  test('offsets above 2^53 keep all their digits', () => {
    const { stdout } = malachi(['inspect', '--json', golden('base-offset-past-2-53')]);
    expect(stdout).toContain('"next_offset": 9007199254740998');
  });

  test('reports an index as absent, ok, bad or unchecked', () => {
    const status = (name: string) => inspectJson(golden(name)).answer.files[0]?.['index'];
    expect(status('index-absent')).toMatchObject({ status: 'absent', entries: null });
    expect(status('sealed-with-index')).toMatchObject({ status: 'ok', entries: 20 });
    expect(status('index-entry-wrong-offset')).toMatchObject({
      status: 'bad',
      detail: 'entry',
      position: 82,
    });
    expect(status('index-empty')).toMatchObject({ status: 'ok', entries: 0, detail: null });
    expect(status('index-and-frame-damaged')).toMatchObject({ status: 'unchecked' });
    expect(status('index-large-frame')).toMatchObject({ status: 'ok' });
  });

  test('accepts a sharded log directory, a segment directory and a file together', () => {
    const root = join(fixtures, 'golden-cluster', 'n1');
    const copy = join(root, 'shard_0', 'Z-r0-s1');
    const { answer } = inspectJson(root, copy, join(golden('five-records'), LOG));
    const paths = answer.files.map(({ path }) => path);
    expect(paths).toHaveLength(new Set(paths).size);
    expect(paths).toContain(join(root, 'shard_1', 'Z-r0-s4', '00000000000000000016.log'));
    expect(paths).toContain(join(root, 'gone-r0-s0', LOG));
    expect([...paths].sort()).toEqual(paths);
  });
});

describe('exit codes', () => {
  test('exits 0 if nothing needs attention', () => {
    expect(malachi(['inspect', golden('five-records'), golden('prealloc-tail')]).status).toBe(0);
  });

  test.each(['torn-payload', 'rot-magic', 'index-cut-mid-entry', 'offsets-jump'])(
    'exits 1 for %s',
    (name) => {
      expect(malachi(['inspect', golden(name)]).status).toBe(1);
    },
  );

  test.each([
    [['inspect']],
    [['inspect', '--unknown', goldenRoot]],
    [['inspect', goldenRoot, '--prealloc-bytes', '-1']],
    [['inspect', goldenRoot, '--prealloc-bytes', '1e3']],
    [['inspect', '/no/such/path']],
    [['inspect', join(goldenRoot, 'README.md')]],
    [['unknown-command']],
  ])('exits 2 for %j', (args) => {
    const { status, stderr, stdout } = malachi(args);
    expect(status).toBe(2);
    expect(stdout.includes('    at ')).toBe(false);
    expect(stderr).not.toContain('    at ');
    expect(stderr.trim()).not.toBe('');
  });

  test('expands a parent directory to the log directories it contains', () => {
    const incident = join(fixtures, 'incident');
    const roots = ['n1', 'n2', 'n3'].map((node) => join(incident, node));
    const { status, answer } = inspectJson(incident);
    expect(status).toBe(1);
    expect(answer).toEqual(inspectJson(...roots).answer);
    const neither = malachi(['inspect', tempDirectory()]);
    expect(neither.status).toBe(2);
    expect(neither.stderr).toMatch(
      /expected a segment directory, a log directory or a parent of log directories, found none\n$/,
    );
  });

  test('--only-findings filters the file list but not the summary', () => {
    const incident = join(fixtures, 'incident');
    const { answer: all } = inspectJson(incident);
    const { status, answer } = inspectJson(incident, '--only-findings');
    expect(status).toBe(1);
    expect(answer.summary).toEqual(all.summary);
    expect(answer.files.length).toBeLessThan(all.files.length);
    expect(answer.files.map(({ classification }) => classification)).not.toContain('blank');
  });

  test('suggests no repair for a copy that settle confirmed', () => {
    const copy = join(tempDirectory(), 'events-r0-s1');
    const bytes = framesOf(0, 3);
    const path = writeLog(copy, 0, Buffer.concat([bytes, Buffer.from('garbage, no record')]));
    expect(malachi(['inspect', path]).stdout).toContain('To repair');
    const marker = (end: number): string =>
      `end_offset=${end}\nrecords=${end}\nbyte_size=${bytes.length}\n`;
    writeFileSync(join(copy, 'SETTLED'), marker(3));
    const settled = malachi(['inspect', copy]);
    expect(settled.status).toBe(1);
    expect(settled.stdout).toContain(
      'Settled: the SETTLED marker confirms that the preceding records match',
    );
    expect(settled.stdout).not.toContain('To repair');
    expect(inspectJson(copy).answer.files[0]).toMatchObject({ settled: true });
    writeFileSync(join(copy, 'SETTLED'), marker(4));
    expect(malachi(['inspect', copy]).stdout).toContain('To repair');
  });

  test('labels a file in the working directory by its file name', () => {
    const cwd = tempDirectory();
    writeFileSync(join(cwd, 'rescued.log'), framesOf(0, 1));
    const { stdout } = malachi(['inspect', '--json', 'rescued.log'], { cwd });
    expect(parseResult<{ files: { segment: string }[] }>(stdout).files[0]?.segment).toBe('rescued');
  });

  test('reports a dangling symlink with its target', () => {
    const root = tempDirectory();
    symlinkSync('gone', join(root, 'events-r0-s1'));
    const { status, stderr } = malachi(['inspect', root]);
    expect(status).toBe(3);
    expect(stderr).toBe(
      `malachi: ${join(root, 'events-r0-s1')}: symbolic link to gone, which does not exist\n`,
    );
  });

  test('exits 3 for an unreadable file and inspects the remaining files', () => {
    const root = tempDirectory();
    mkdirSync(join(root, 'a-r0-s0', LOG), { recursive: true });
    mkdirSync(join(root, 'b-r0-s0'));
    writeFileSync(join(root, 'b-r0-s0', LOG), '');
    const { status, answer } = inspectJson(root);
    expect(status).toBe(3);
    expect(answer.errors).toMatchObject([{ path: join(root, 'a-r0-s0', LOG), code: 'EISDIR' }]);
    expect(answer.files).toHaveLength(1);
  });

  test.each([
    [
      'format=4\nwritten_by=1.0.0\nrequires=1.0.0\n',
      /format 4 of server release 1\.0\.0, .* Upgrade malachi/,
    ],
    ['nonsense', /not a valid format marker/],
  ])('exits 4 for the unknown format marker %j', (marker, message) => {
    const root = tempCopy(join(fixtures, 'golden-cluster', 'n3'));
    writeFileSync(join(root, 'malachi.format'), marker);
    const copy = join(root, 'shard_0', 'Z-r0-s3');
    for (const path of [
      root,
      copy,
      join(copy, '00000000000000000008.log'),
      join(root, 'shard_0'),
    ]) {
      const refused = malachi(['inspect', path]);
      expect(refused.status).toBe(4);
      expect(refused.stderr).toMatch(message);
    }
    expect(malachi(['inspect', copy, '--ignore-format']).status).toBe(0);
  });
});

describe('text output', () => {
  test('reports how many intact records a restart would lose', () => {
    for (const [name, lost] of [
      ['rot-length-up', '3 intact records'],
      ['window-ends-in-zero', '2 intact records'],
    ] as const) {
      const { stdout } = malachi(['inspect', golden(name)]);
      expect(stdout).toContain(`WARNING: a restart of the node would lose ${lost}`);
    }
    expect(malachi(['inspect', golden('rot-middle-frame')]).stdout).not.toContain('WARNING');
  });

  test('uses colour in piped output only when forced', () => {
    const colour = (environment: Record<string, string>, ...flags: string[]): boolean =>
      malachi(['inspect', golden('rot-magic'), ...flags], { environment }).stdout.includes(
        '\u001b[',
      );
    expect(colour({})).toBe(false);
    expect(colour({ FORCE_COLOR: '1' })).toBe(true);
    expect(colour({ FORCE_COLOR: '1' }, '--no-color')).toBe(false);
    expect(colour({ FORCE_COLOR: '0' })).toBe(false);
    expect(colour({ NO_COLOR: '1' })).toBe(false);
  });

  test('--map distinguishes valid, corrupt and recoverable bytes', () => {
    const { stdout } = malachi(['inspect', '--map', golden('rot-middle-frame')]);
    // 205 bytes in 48 cells: corruption runs from byte 82 (cell 19) to 123 (inside cell 28).
    expect(stdout).toMatch(/\[#{19}!{9}\*\+{19}\]/);
  });

  test('reports no error when the reader closes the pipe', () => {
    const { status, stdout, stderr } = spawnSync(
      'bash',
      [
        '--norc',
        '-c',
        `set -o pipefail; "${process.execPath}" "${bin}" inspect "${goldenRoot}" --json | head -1`,
      ],
      { encoding: 'utf8', env: bareEnvironment },
    );
    expect(stdout).toBe('{\n');
    expect(stderr).toBe('');
    expect(status).toBe(1);
  });

  test('exits 3 if stdout is on a full disk', () => {
    const { status, stderr } = spawnSync(
      'bash',
      [
        '--norc',
        '--norc',
        '-c',
        `"${process.execPath}" "${bin}" inspect "${golden('five-records')}" > /dev/full`,
      ],
      { encoding: 'utf8', env: bareEnvironment },
    );
    expect(status).toBe(3);
    expect(stderr).toContain('ENOSPC');
  });
});

test.each(['demo/n3', 'demo'])(
  'ends with one command, which asks for a snapshot, for %s, which has no Raft state',
  (path) => {
    const cwd = tempDirectory();
    malachi(['fixture', '--example', '--out', 'demo'], { cwd });
    const { stdout } = malachi(['inspect', path], { cwd });
    const command = `malachi diagnose ${path} --metadata FILE --plan-out plan.json`;
    expect(suggestedCommands(stdout)).toEqual([command]);
    expect(stdout.replace(/\s+/g, ' ')).toContain(
      `Replace FILE with a snapshot, and add the volumes of any other nodes: ${command}`,
    );
    expect(stdout.endsWith(`:\n  ${command}\n`)).toBe(true);
  },
);

test('--only-findings still says that sizes were not checked if every file is clean', () => {
  const root = tempDirectory();
  const path = writeLog(join(root, 'events-r0-s0'), 0, framesOf(0, 3));
  const { status, stdout } = malachi(['inspect', root, '--only-findings']);
  expect(status).toBe(0);
  expect(stdout).toContain('Sealed sizes were not checked');
  expect(suggestedCommands(stdout)).toEqual([`malachi plan-overrun ${root} --metadata FILE`]);
  expect(stdout).not.toContain('events-r0-s0');
  expect(malachi(['inspect', path, '--only-findings']).stdout).not.toContain('sizes');
});
