/* The commands on files report each intent marker once, unless they resolve it. */
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../helpers/cli/in-process.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { frames } from '../helpers/clusters/copies.js';
import { log, sealedLog, writeCopy } from '../helpers/clusters/small-cluster.js';

const COPIES = {
  'a sealed file': sealedLog(0, frames(0, 3)),
  'an unsealed file': log(0, frames(0, 3)),
  'no file': {},
};

test.each<[string, keyof typeof COPIES, number]>([
  ['inspect', 'a sealed file', 1],
  ['inspect', 'no file', 1],
  ['dump', 'a sealed file', 1],
  ['recover', 'a sealed file', 4],
  ['recover', 'no file', 1],
  ['reindex', 'a sealed file', 4],
  ['reindex', 'an unsealed file', 1],
])('%s reports the marker of a copy with %s, and exits %i', async (command, files, code) => {
  const copy = writeCopy({ ...COPIES[files], REPAIRING: '' });
  const { exitCode, stdout } = await runInProcess([command, copy, '--json']);
  expect([exitCode, schemaViolations(stdout)]).toEqual([code, []]);
  expect(JSON.parse(stdout)).toMatchObject({ errors: [{ code: 'EUNFINISHED', exit_code: code }] });
});

test('inspect does not call a copy with a marker unread', async () => {
  const copy = writeCopy({ ...COPIES['a sealed file'], REPAIRING: '' });
  expect((await runInProcess(['inspect', copy])).stdout).toContain(
    '1 clean; 1 interrupted change.',
  );
});

test.each(['', '/'])(
  'recover of COPY%s exits 0 once it has resolved its own marker',
  async (end) => {
    const copy = writeCopy({ ...COPIES['an unsealed file'], RECOVERING: '' });
    const line = ['recover', copy + end, '--apply', '--assume-stopped', '--no-quarantine', '--yes'];
    expect((await runInProcess(line)).exitCode).toBe(0);
    expect(existsSync(join(copy, 'RECOVERING'))).toBe(false);
  },
);

test('a marker in a saved copy is no finding', async () => {
  const copy = writeCopy(COPIES['a sealed file']);
  cpSync(copy, `${copy}.bak`, { recursive: true });
  writeFileSync(`${copy}.bak/RECOVERING`, '');

  for (const command of ['inspect', 'dump'])
    expect((await runInProcess([command, dirname(copy)])).exitCode, command).toBe(0);
});

test('with --to-offset, salvage exits 0 for an intact range beside a marker and a folder', async () => {
  const copy = writeCopy({ ...COPIES['a sealed file'], SETTLING: '' });
  const file = '00000000000000000000.log';
  cpSync(join(copy, file), join(copy, 'bak', file));
  const salvage = ['salvage', copy, '--format', 'ndjson', '--out', '-'];

  expect((await runInProcess(salvage)).exitCode).toBe(1);
  expect((await runInProcess([...salvage, '--to-offset', '2'])).exitCode).toBe(0);
});
