import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

interface JsonResult {
  files: { path: string; state: string; rebuilt: boolean }[];
  errors: { path: string; code: string }[];
  summary: Record<string, number>;
}

const first = join('n1', 'orders-r0-s0', '00000000000000000000');

/** Copies the incident fixture, deletes one index and corrupts another. */
function incident(): string {
  const cwd = tempCopy(join(fixtures, 'incident'));
  unlinkSync(join(cwd, `${first}.idx`));
  writeFileSync(join(cwd, 'n2/orders-r0-s0/00000000000000000025.idx'), 'no index');
  return cwd;
}

function reindex(cwd: string, ...args: string[]) {
  const run = malachi(['reindex', '--json', ...args], { cwd });
  expect(schemaViolations(run.stdout)).toEqual([]);
  return { ...run, answer: parseResult<JsonResult>(run.stdout) };
}

test('exits 1 for a dry run, and 0 after --apply rebuilds the indexes', () => {
  const cwd = incident();
  const before = treeState(cwd);
  const planned = reindex(cwd, 'n1', 'n2', 'n3');
  expect(planned.status).toBe(1);
  expect(planned.answer.summary).toMatchObject({ missing: 1, bad: 1, ok: 3, rebuilt: 2 });
  expect(treeState(cwd)).toEqual(before);
  const applied = reindex(cwd, 'n1', 'n2', 'n3', '--apply');
  expect(applied.status).toBe(0);
  expect(applied.answer.files).toEqual(planned.answer.files);
  for (const name of [`${first}.idx`, 'n2/orders-r0-s0/00000000000000000025.idx']) {
    expect(readFileSync(join(cwd, name))).toEqual(readFileSync(join(fixtures, 'incident', name)));
  }
  expect(reindex(cwd, 'n1', 'n2', 'n3').status).toBe(0);
});

test('exits 1 and skips a corrupt log file', () => {
  const cwd = incident();
  writeFileSync(join(cwd, 'n2/orders-r0-s4/00000000000000000120.sealed'), '');
  const run = reindex(cwd, 'n2', '--apply');
  expect(run.status).toBe(1);
  expect(run.answer.files.find(({ path }) => path.includes('s4'))).toMatchObject({
    state: 'damaged',
    rebuilt: false,
  });
  expect(run.answer.summary).toMatchObject({ damaged: 1, rebuilt: 1 });
});

test('--index-interval rebuilds a valid index that has a different interval', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const run = reindex(cwd, 'n1', '--index-interval', '64', '--apply');
  expect(run.status).toBe(0);
  expect(run.answer.summary).toMatchObject({ other: 2, rebuilt: 2 });
  // Records are 70 to 76 bytes, larger than the interval, so each gets an entry.
  expect(readFileSync(join(cwd, `${first}.idx`))).toHaveLength(40 * 16);
  expect(reindex(cwd, 'n1').answer.summary).toMatchObject({ other: 2, rebuilt: 0 });
});

test('exits 2 for invalid arguments but still processes valid paths', () => {
  const cwd = incident();
  const run = reindex(cwd, 'no/such', 'n3');
  expect(run.status).toBe(2);
  expect(run.answer.summary).toMatchObject({ files: 1 });
  expect(malachi(['reindex', 'n1', '--index-interval', '0'], { cwd }).status).toBe(2);
});

test('exits 3 if the format marker is unreadable', () => {
  const cwd = incident();
  // Replace the marker with a directory to cause a read failure rather than a refusal.
  writeFileSync(join(cwd, 'n1/malachi.format'), 'format=1\n');
  unlinkSync(join(cwd, 'n1/malachi.format'));
  mkdirSync(join(cwd, 'n1/malachi.format'));
  const run = reindex(cwd, 'n1', 'n3');
  expect(run.status).toBe(3);
  expect(run.answer.errors).toMatchObject([{ path: 'n1', code: 'EISDIR' }]);
  expect(run.answer.summary).toMatchObject({ files: 1 });
});

test('refuses an open file', () => {
  requireLinux(OPEN_FILES);
  const cwd = incident();
  const fd = openSync(join(cwd, `${first}.log`), 'r');
  try {
    const run = reindex(cwd, 'n1', '--apply');
    expect(run.status).toBe(4);
    expect(run.answer.errors).toMatchObject([{ code: 'EINUSE' }]);
  } finally {
    closeSync(fd);
  }
});

test('refuses a symlink and a locked log directory', () => {
  const cwd = incident();
  symlinkSync('/etc/hostname', join(cwd, `${first}.idx`));
  const link = reindex(cwd, 'n1', '--apply');
  expect(link.answer.errors).toMatchObject([{ code: 'ELINK' }]);
  unlinkSync(join(cwd, `${first}.idx`));
  symlinkSync(
    JSON.stringify({ pid: 1, host: 'elsewhere' }),
    join(cwd, 'n1', 'malachi-toolkit.lock.1'),
  );
  const locked = reindex(cwd, 'n1', '--apply');
  expect(locked.status).toBe(4);
  expect(new Set(locked.answer.errors.map(({ code }) => code))).toEqual(new Set(['ELOCKED']));
});

test('lists the indexes to rebuild and the next command', () => {
  const cwd = incident();
  const { status, stdout } = malachi(['reindex', 'n1', 'n2'], { cwd });
  expect(status).toBe(1);
  expect(stdout).toMatch(/^orders-r0-s0 +0 {2}missing +1$/m);
  const { files } = reindex(cwd, 'n1', 'n2').answer;
  const due = files.filter(({ state }) => state !== 'ok').length;
  expect(stdout.replace(/\n/g, ' ')).toContain(` ${due} would be rebuilt. `);
  expect(stdout.endsWith('To apply:\n  malachi reindex n1 n2 --apply\n')).toBe(true);
});
