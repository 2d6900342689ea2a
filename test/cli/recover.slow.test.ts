import {
  closeSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { fixtures, goldenRoot } from '../helpers/clusters/golden.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

interface JsonResult {
  applied: boolean;
  files: { path: string; outcome: string; after_bytes: number; quarantine: string | null }[];
  errors: { code: string; message: string; exit_code: number }[];
  summary: Record<string, number>;
}

/** Creates the log directory n1 from golden cases. Its parent can hold the quarantine. */
function rootWith(...names: string[]) {
  const cwd = tempDirectory();
  const root = join(cwd, 'n1');
  mkdirSync(root);
  for (const name of names) {
    const copy = tempCopy(join(goldenRoot, name));
    mkdirSync(join(root, name));
    for (const file of readdirSync(copy).filter((one) => one !== 'expected.json')) {
      writeFileSync(join(root, name, file), readFileSync(join(copy, file)));
    }
  }
  return { cwd, root };
}

function recover(cwd: string, ...args: string[]) {
  const run = malachi(['recover', '--json', ...args], { cwd });
  expect(schemaViolations(run.stdout)).toEqual([]);
  return { ...run, answer: parseResult<JsonResult>(run.stdout) };
}

function outcomes({ answer }: { answer: JsonResult }): Record<string, string> {
  const found: Record<string, string> = {};
  for (const { path, outcome } of answer.files) found[path.split('/').at(-2) ?? ''] = outcome;
  return found;
}

describe('exit codes', () => {
  test('exits 1 for a dry run, and 0 after --apply quarantines the torn tail', () => {
    const { cwd, root } = rootWith('torn-payload', 'five-records');
    const before = treeState(cwd);
    const planned = recover(cwd, 'n1');
    expect(planned.status).toBe(1);
    expect(treeState(cwd)).toEqual(before);
    const applied = recover(cwd, 'n1', '--apply');
    expect(applied.status).toBe(0);
    expect(outcomes(applied)).toEqual({ 'torn-payload': 'discarded', 'five-records': 'none' });
    expect(outcomes(planned)).toEqual(outcomes(applied));
    const entry = applied.answer.files.find(({ outcome }) => outcome === 'discarded')?.quarantine;
    expect(entry?.startsWith(join(cwd, 'malachi-quarantine'))).toBe(true);
    expect(recover(cwd, 'n1')).toMatchObject({ status: 0 });
    expect(readdirSync(root).sort()).toEqual(['five-records', 'torn-payload']);
    expect(malachi(['restore', entry ?? '', '--apply'], { cwd }).status).toBe(0);
    expect(outcomes(recover(cwd, 'n1'))).toEqual(outcomes(planned));
  });

  test('returns the same result with --max-rate', () => {
    const { cwd } = rootWith('torn-payload', 'rot-last-frame');
    const { status, stdout } = recover(cwd, 'n1');
    expect(recover(cwd, 'n1', '--max-rate', '64KiB')).toMatchObject({ status, stdout });
  });

  test('exits 1 if corruption remains', () => {
    const { cwd } = rootWith('rot-middle-frame', 'torn-sealed');
    const run = recover(cwd, 'n1', '--apply');
    expect(run.status).toBe(1);
    expect(run.answer.summary).toMatchObject({ preserved: 2 });
    expect(readdirSync(cwd)).toEqual(['n1']);
  });

  test('exits 2 for invalid arguments but still processes valid paths', () => {
    const { cwd } = rootWith('five-records');
    const run = recover(cwd, 'n1', 'no/such');
    expect(run.status).toBe(2);
    expect(run.answer.summary).toMatchObject({ files: 1 });
    expect(malachi(['recover']).status).toBe(2);
    expect(malachi(['recover', 'n1', '--prealloc-bytes', '-1'], { cwd }).status).toBe(2);
  });

  test('exits 3 for an unreadable log directory and recovers the others', () => {
    const { cwd } = rootWith('torn-payload');
    mkdirSync(join(cwd, 'n2', 'malachi.format'), { recursive: true });
    const run = recover(cwd, 'n2', 'n1', '--apply');
    expect(run.status).toBe(3);
    expect(run.answer.errors).toMatchObject([{ path: 'n2', code: 'EISDIR' }]);
    expect(outcomes(run)).toEqual({ 'torn-payload': 'discarded' });
  });

  test('exits 4 if a log file is a directory', () => {
    const { cwd, root } = rootWith('torn-payload');
    mkdirSync(join(root, 'a-r0-s0', '00000000000000000000.log'), { recursive: true });
    const run = recover(cwd, 'n1', '--apply');
    expect(run.status).toBe(4);
    expect(run.answer.errors).toMatchObject([{ code: 'ELINK' }]);
    expect(outcomes(run)).toEqual({ 'torn-payload': 'discarded' });
  });

  test('exits 4 rather than discard intact records without --discard-recoverable', () => {
    const { cwd } = rootWith('rot-length-up', 'torn-payload');
    const run = recover(cwd, 'n1', '--apply');
    expect(run.status).toBe(4);
    expect(outcomes(run)).toEqual({ 'rot-length-up': 'refused', 'torn-payload': 'discarded' });
    const forced = recover(cwd, 'n1', '--apply', '--discard-recoverable');
    expect(forced.status).toBe(0);
    expect(outcomes(forced)).toEqual({ 'rot-length-up': 'discarded', 'torn-payload': 'none' });
  });

  test('exits 4 if the file is open', () => {
    requireLinux(OPEN_FILES);
    const { cwd, root } = rootWith('torn-payload');
    const log = join(root, 'torn-payload', '00000000000000000000.log');
    const fd = openSync(log, 'r');
    try {
      const before = treeState(cwd);
      const run = recover(cwd, 'n1', '--apply');
      expect(run.status).toBe(4);
      expect(run.answer.errors).toMatchObject([{ code: 'EINUSE' }]);
      expect(run.answer.files).toMatchObject([{ outcome: 'refused', after_bytes: 184 }]);
      expect(readFileSync(log)).toHaveLength(184);
      expect([...treeState(cwd).keys()]).toEqual([...before.keys()]);
    } finally {
      closeSync(fd);
    }
  });

  test('exits 4 if another run has locked the log directory', () => {
    const { cwd, root } = rootWith('torn-payload');
    symlinkSync(
      JSON.stringify({ pid: 1, host: 'elsewhere' }),
      join(root, 'malachi-toolkit.lock.1'),
    );
    const run = recover(cwd, 'n1', '--apply');
    expect(run.status).toBe(4);
    expect(run.answer.errors).toMatchObject([{ code: 'ELOCKED' }]);
  });

  test('exits 4 for a quarantine in the log directory or --no-quarantine without --yes', () => {
    const { cwd, root } = rootWith('torn-payload');
    const before = treeState(root);
    for (const args of [['--quarantine', 'n1/kept'], ['--no-quarantine']]) {
      const run = malachi(['recover', 'n1', '--apply', ...args], { cwd });
      expect({ status: run.status, stdout: run.stdout }).toEqual({ status: 4, stdout: '' });
      expect(run.stderr).toMatch(/^malachi: .+\n$/);
    }
    expect(treeState(root)).toEqual(before);
    const forced = recover(cwd, 'n1', '--apply', '--no-quarantine', '--yes');
    expect(forced.status).toBe(0);
    expect(readdirSync(cwd)).toEqual(['n1']);
  });

  test('exits 4 for a file other than the last, or after an interrupted settle', () => {
    const { cwd, root } = rootWith('torn-payload');
    const copy = join(root, 'torn-payload');
    writeFileSync(join(copy, '00000000000000000004.log'), '');
    const first = recover(cwd, join('n1', 'torn-payload', '00000000000000000000.log'));
    expect(first.status).toBe(4);
    expect(first.answer.errors).toMatchObject([{ code: 'ENOTLAST' }]);
    expect(recover(cwd, 'n1').status).toBe(0);
    writeFileSync(join(copy, 'SETTLING'), 'x');
    expect(recover(cwd, 'n1').answer.errors).toMatchObject([{ code: 'EUNFINISHED' }]);
  });
});

test('extends a small file to --prealloc-bytes, as the server does', () => {
  const { cwd } = rootWith('five-records', 'sealed-with-index');
  const run = recover(cwd, 'n1', '--apply', '--prealloc-bytes', '131072');
  expect(outcomes(run)).toEqual({ 'five-records': 'extended', 'sealed-with-index': 'none' });
  expect(run.answer.files[0]?.after_bytes).toBe(131072);
});

test('reports discarded bytes, refusals and the next command', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const { status, stdout } = malachi(['recover', 'n1', 'n3'], { cwd });
  expect(status).toBe(4);
  expect(stdout).toMatch(/^orders-r0-s3 +100 +torn +would discard +20 +31 +1,520$/m);
  expect(stdout).toContain('refused: 6 intact records follow the corruption');
  expect(stdout).toContain(
    '\n\nWould discard 1 torn tail; 1 file is refused; this is a dry run.\n\n',
  );
  expect(stdout).toMatch(/:\n {2}malachi diagnose n1 n3 --metadata FILE --plan-out plan\.json\n$/);
  expect(malachi(['recover', 'n3/orders-r0-s5'], { cwd }).stdout).toContain(
    'Without another copy, extract the intact records:\n  malachi salvage n3/orders-r0-s5/00000000000000000145.log --out rescued/n3.orders-r0-s5.00000000000000000145.log',
  );
  // Commands are not wrapped, so that they can be pasted.
  const prose = stdout.split('\n').filter((line) => !line.includes('malachi '));
  expect(Math.max(...prose.map((line) => line.length))).toBeLessThanOrEqual(80);
});

describe('intact records in a discarded tail', () => {
  const recoverText = (cwd: string, ...args: string[]): string => {
    const { stdout } = malachi(['recover', 'n1', '--discard-recoverable', ...args], { cwd });
    return stdout.replaceAll(/\n */g, ' ');
  };

  test('are reported with their count and offsets, with and without --apply', () => {
    const { cwd } = rootWith('rot-length-up');
    // The length field of the second of five records is too large.
    const dry = recoverText(cwd);
    expect(dry).toContain('DATA LOSS: the tail contains 3 intact records (offsets 2 to 4).');
    expect(dry).not.toContain('cannot be restored');
    expect(recoverText(cwd, '--no-quarantine')).toContain('the discarded data cannot be restored');
    const applied = recoverText(cwd, '--apply');
    expect(applied).toContain('DATA LOSS: the tail contained 3 intact records (offsets 2 to 4).');
    const undo = /malachi (restore .* --apply)/.exec(applied)?.[1]?.split(' ') ?? [];
    expect(malachi(undo, { cwd }).status).toBe(0);
    expect(recoverText(cwd)).toBe(dry);
  });

  test('do not count as lost if they are old versions of retained records', () => {
    const { cwd, root } = rootWith('torn-payload');
    const log = join(root, 'torn-payload', '00000000000000000000.log');
    const original = readFileSync(log);
    const oldVersion = original.subarray(0, 41);
    const torn = Buffer.from(original.subarray(164));
    torn.writeUInt32BE(1 << 20, 2);
    writeFileSync(log, Buffer.concat([original.subarray(0, 164), torn, oldVersion]));
    const run = recover(cwd, 'n1', '--apply');
    expect(run.status).toBe(0);
    expect(run.answer.files).toMatchObject([
      { outcome: 'discarded', beyond: { frames: 1, new_frames: 0 } },
    ]);
    expect(readFileSync(log)).toEqual(original.subarray(0, 164));
    writeFileSync(log, Buffer.concat([original.subarray(0, 164), torn, oldVersion]));
    const text = recoverText(cwd);
    expect(text).toContain(
      'The tail contains 1 old version of a record still present in the file.',
    );
    expect(text).not.toContain('intact record');
  });

  test('are not mentioned if the tail contains none', () => {
    expect(recoverText(rootWith('torn-payload').cwd)).not.toContain('intact record');
  });
});

test('truncates a hard-linked file without changing its other name', () => {
  const { cwd, root } = rootWith('torn-payload', 'five-records');
  for (const name of ['torn-payload', 'five-records']) {
    linkSync(join(root, name, '00000000000000000000.log'), join(cwd, `backup-of-${name}`));
  }
  const backup = readFileSync(join(cwd, 'backup-of-torn-payload'));
  expect(recover(cwd, 'n1', '--apply').status).toBe(0);
  expect(readFileSync(join(root, 'torn-payload', '00000000000000000000.log'))).toHaveLength(164);
  expect(readFileSync(join(cwd, 'backup-of-torn-payload'))).toEqual(backup);
  expect(recover(cwd, 'n1').stderr).toBe('');
});

test('summarizes a dry run in the conditional with correct plurals', () => {
  const { cwd } = rootWith('torn-payload', 'five-records', 'one-record');
  const { stdout } = malachi(['recover', 'n1'], { cwd });
  expect(stdout.replace(/\n/g, ' ')).toContain('Would discard 1 torn tail; this is a dry run.');
});
