import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  compare,
  diagnose,
  inspect,
  nodeDisk,
  readSnapshot,
  SealedOverrun,
  SegmentStore,
  segmentFiles,
} from '../src/index.js';
import { fixtures } from './helpers/clusters/golden.js';
import { tempDirectory } from './helpers/disk/temp.js';

test('a segment written through the library is readable and passes inspect', async () => {
  const files = segmentFiles(tempDirectory(), 7n);
  const store = SegmentStore.open(files);
  const value = Buffer.from('v');
  for (let n = 0; n < 3; n++) {
    store.append({ timestamp: 1n, key: null, value, headers: [] });
  }
  store.sync();
  const offsets = store.read(8n).records.map((record) => record.offset);
  store.close();
  expect(offsets).toEqual([8n, 9n]);
  const { files: reports } = await inspect(nodeDisk, [files.logPath]);
  expect(reports).toMatchObject([{ classification: 'clean', records: 3, nextOffset: 10n }]);
});

test('inspect reports the fault that a newer server finds in a misnamed file', async () => {
  const files = segmentFiles(tempDirectory(), 0n);
  const store = SegmentStore.open(files);
  for (const value of ['first', 'second'])
    store.append({ timestamp: 1n, key: null, value: Buffer.from(value), headers: [] });
  store.close();
  const { logPath } = segmentFiles(files.directory, 7n);
  renameSync(files.logPath, logPath);
  const { files: reports } = await inspect(nodeDisk, [logPath], { rules: 'newer' });
  expect(reports).toMatchObject([{ halt: 'bad_offset', integrity: { reason: 'bad_offset' } }]);
});

test.each([
  ['diagnose', 'raDirs', diagnose],
  ['compare', 'raDirs', compare],
  ['compare', 'hosts', compare],
])('%s rejects the option %s before it reads any input', async (_, option, call) => {
  await expect(call({ targets: 'missing', [option]: [] })).rejects.toMatchObject({
    name: 'InvalidInputError',
    message: expect.stringContaining(`${option}: expected one of the options`) as string,
  });
});

test('the manual shows every exported value', async () => {
  const manual = readFileSync(join(fixtures, '../docs/library.md'), 'utf8');
  const names = Object.keys(await import('../src/index.js'));
  expect(names.filter((name) => !new RegExp(`\\b${name}\\b`).test(manual))).toEqual([]);
});

test('the declarations load the types of Node.js, so that a program needs no compiler option', () => {
  const declarations = readFileSync(join(fixtures, '../dist/index.d.ts'), 'utf8');
  expect(declarations).toMatch(/^\/\/\/ <reference types="node"/);
});

test('SealedOverrun.plan returns batches with the sealed end offsets', () => {
  const name = join(fixtures, 'golden-cluster', 'metadata.json');
  const snapshot = readSnapshot([{ name, text: readFileSync(name, 'utf8') }]);
  const unsettled = ['malachi@n3', 'malachi@n1'].map((replica) => ({
    segment: { topic: 'Z', range: 0n, segment: 1n },
    replica,
  }));
  const [first, ...more] = SealedOverrun.plan(snapshot, unsettled, 1, null);
  expect(more).toEqual([]);
  expect(first).toMatchObject({ replica: 'malachi@n1', startOffset: 3n, endOffset: 5n });
});
