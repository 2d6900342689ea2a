/* The commands on files report each intent marker once, unless they resolve it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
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

test('recover exits 0 once it has resolved its own marker', async () => {
  const copy = writeCopy({ ...COPIES['an unsealed file'], RECOVERING: '' });
  const line = ['recover', copy, '--apply', '--assume-stopped', '--no-quarantine', '--yes'];
  expect((await runInProcess(line)).exitCode).toBe(0);
  expect(existsSync(join(copy, 'RECOVERING'))).toBe(false);
});
