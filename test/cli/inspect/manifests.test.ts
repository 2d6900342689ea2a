import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const STEM = '00000000000000000000';

interface JsonResult {
  files: { manifest: { status: string }; rebuilt?: boolean }[];
  summary: Record<string, number>;
}

/** Creates a log directory with one server-sealed file and applies `change` to its manifest. */
function sealed(change: (manifest: Buffer) => Buffer = (manifest) => manifest) {
  const root = join(tempDirectory(), 'n1');
  const copy = join(root, 'events-r0-s0');
  cpSync(join(fixtures, 'sealed-records'), copy, { recursive: true });
  const path = join(copy, `${STEM}.manifest`);
  const original = readFileSync(path);
  writeFileSync(path, change(Buffer.from(original)));
  return { root, copy, path, original };
}

function inspected(root: string) {
  const { stdout, status } = malachi(['inspect', root, '--json']);
  const { files, summary } = parseResult<JsonResult>(stdout);
  return { status, manifest: files[0]?.manifest.status, bad: summary['bad_manifest'] };
}

const flipped = (manifest: Buffer): Buffer => manifest.fill((manifest[13] ?? 0) ^ 1, 13, 14);

describe.each<[string, (manifest: Buffer) => Buffer]>([
  ['that is truncated', (manifest) => manifest.subarray(0, 20)],
  ['with a flipped bit', flipped],
  ['that is empty', () => Buffer.alloc(0)],
  ['that is oversized', () => Buffer.alloc(100_000)],
])('a manifest %s', (_, change) => {
  test('is reported by inspect and rebuilt by reindex', () => {
    const { root, path, original } = sealed(change);
    expect(inspected(root)).toEqual({ status: 1, manifest: 'bad', bad: 1 });
    const { stdout } = malachi(['inspect', root]);
    expect(stdout).toContain('bad manifest');
    expect(stdout).toContain(`malachi reindex ${join(root, 'events-r0-s0', STEM)}.log`);
    const planned = malachi(['reindex', root, '--json']);
    expect(planned.status).toBe(1);
    expect(parseResult<JsonResult>(planned.stdout)).toMatchObject({
      summary: { ok: 0, rebuilt: 1 },
    });
    expect(malachi(['reindex', root, '--apply']).status).toBe(0);
    expect(readFileSync(path).equals(original)).toBe(true);
    expect(inspected(root)).toEqual({ status: 0, manifest: 'ok', bad: 0 });
  });
});

test('reindex says that it removes the manifest of an empty file, and rebuilds nothing', () => {
  const { root, copy, path } = sealed(flipped);
  for (const extension of ['log', 'idx']) writeFileSync(join(copy, `${STEM}.${extension}`), '');

  expect(malachi(['reindex', root]).stdout).toMatch(
    /^1 index: 1 ok\. 1 manifest would be removed\.\n/,
  );
  expect(malachi(['reindex', root, '--apply']).stdout).toMatch(
    /^1 index: 1 ok\. Removed 1 manifest\.\n/,
  );
  expect(existsSync(path)).toBe(false);
});

test('accepts a missing manifest and treats the manifest of an unsealed file as a cache', () => {
  const { root, copy, path } = sealed(flipped);
  rmSync(join(copy, `${STEM}.sealed`));
  expect(inspected(root)).toEqual({ status: 0, manifest: 'cache', bad: 0 });
  rmSync(path);
  expect(inspected(root)).toEqual({ status: 0, manifest: 'absent', bad: 0 });
});

test('does not check the manifest of a corrupt log file', () => {
  const { root, copy } = sealed();
  const log = readFileSync(join(copy, `${STEM}.log`));
  writeFileSync(join(copy, `${STEM}.log`), log.fill(0xff, 100, 101));
  expect(inspected(root)).toEqual({ status: 1, manifest: 'unchecked', bad: 0 });
});

test('compare reports a bad manifest as bad_index, and repair rebuilds it', () => {
  const good = sealed();
  const bad = sealed(flipped);
  const nodes = ['--node', `malachi@n1=${good.root}`, '--node', `malachi@n2=${bad.root}`];
  const compared = parseResult<{ segments: { copies: Record<string, { status: string }> }[] }>(
    malachi(['compare', ...nodes, '--json']).stdout,
  );
  const statuses = Object.values(compared.segments[0]?.copies ?? {}).map(({ status }) => status);
  expect(statuses).toEqual(['ok', 'bad_index']);
  const quarantine = join(bad.root, '..', 'kept');
  const repair = ['repair', ...nodes, '--apply', '--quarantine', quarantine];
  expect(malachi(repair).status).toBe(0);
  expect(readFileSync(bad.path).equals(bad.original)).toBe(true);
  expect(malachi(['restore', quarantine, '--apply']).status).toBe(0);
  expect(readFileSync(bad.path).equals(flipped(bad.original))).toBe(true);
});
