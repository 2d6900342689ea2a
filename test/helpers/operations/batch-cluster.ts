/* One segment of compressed batches, with the commands that repair it. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { RecordView } from '../../../src/format/batch/record-view.js';
import { memorySource, readBytes } from '../../../src/format/scan/byte-source.js';
import { runInProcess } from '../cli/in-process.js';
import { logName, writeLog } from '../clusters/log-files.js';
import { orderBatch, orderFrames } from '../clusters/order-batches.js';
import { SEGMENT } from '../clusters/repair-files.js';
import { NODES, activeJson, jsonText, sealedJson, topicJson } from '../clusters/snapshots.js';
import { tempDirectory } from '../disk/temp.js';

export const RECONSTRUCT = ['--heal-bits', '--splice'];
export const [X, Y, Z] = [orderBatch(0, 500), orderBatch(500, 1000), orderBatch(1000, 1500)];
export const joined = (...batches: Buffer[]): Buffer => Buffer.concat(batches);
export const wiped = (batch: Buffer, at = 100): Buffer =>
  Buffer.from(batch).fill(0xee, at, at + 40);

/** @param length the sealed length; `null` for an active segment. */
export function batchCluster(length: number | null, ...copies: Buffer[]) {
  const place = tempDirectory();
  const names = NODES.slice(0, copies.length);
  const nodes = copies.flatMap((bytes, at) => {
    const root = join(place, `n${at}`);
    mkdirSync(join(root, SEGMENT), { recursive: true });
    writeFileSync(join(root, 'malachi.format'), 'format=2\nwritten_by=0.28.0\nrequires=0.24.0\n');
    writeLog(join(root, SEGMENT), 0, bytes);
    return ['--node', `${names[at]}=${root}`];
  });
  const common = { start_offset: 0, replica_set: names, primary: names[0] };
  const segment =
    length === null
      ? activeJson(4, common)
      : sealedJson(4, { ...common, length, byte_size: orderFrames(0, length).length });
  const metadata = ['--metadata', join(place, 'topics.json')] as const;
  writeFileSync(metadata[1], jsonText(topicJson('orders', [segment])));
  const json = async (...words: string[]): Promise<unknown> =>
    JSON.parse((await runInProcess([...words, ...metadata, '--json'])).stdout);
  const path = (at: number): string => join(place, `n${at}`, SEGMENT, logName(0));
  const changing = [...nodes, '--quarantine', join(place, 'quarantine'), '--apply', '--yes'];
  return {
    place,
    path,
    log: (at = 0) => readFileSync(path(at)),
    repair: (...words: string[]) => json('repair', '--segment', SEGMENT, ...changing, ...words),
    settle: (...words: string[]) => json('settle', '--all', ...changing, ...words),
    diagnose: (...words: string[]) => json('diagnose', ...nodes, ...words),
    diagnosisText: async (...words: string[]) =>
      (await runInProcess(['diagnose', ...nodes, ...metadata, ...words])).stdout,
    diagnoseInventory: async () => {
      const inventory = join(place, 'inventory.json');
      writeFileSync(inventory, (await runInProcess(['inventory', '--records', ...nodes])).stdout);
      return json('diagnose', '--inventory', inventory);
    },
  };
}

export function expectRecords(log: Buffer, end: number): void {
  const view = new RecordView(memorySource(log), 0n);
  expect(orderFrames(0, end).equals(readBytes(view, 0, view.size))).toBe(true);
}
