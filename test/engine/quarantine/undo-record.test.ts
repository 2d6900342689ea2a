import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { newRunRecord } from '../../../src/engine/quarantine/run-record.js';
import {
  finishUndoRecords,
  readUndoRecord,
  recordUndo,
} from '../../../src/engine/quarantine/undo-record.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test('finishes the records of every run on one log directory, and changes nothing else', () => {
  const directory = tempDirectory();
  for (const logRoot of ['/log', '/log', '/clone']) {
    const undone = [{ node: 'n1', segment: 'orders-r0-s0', runId: 'earlier' }];
    recordUndo(nodeDisk, directory, newRunRecord('restore', {}), undone, {
      logRoot,
      isFinished: false,
    });
  }
  const read = () =>
    readdirSync(directory).map((name) => readUndoRecord(nodeDisk, join(directory, name)));
  const before = read();

  finishUndoRecords(nodeDisk, directory, '/log');

  expect(before.map((record) => record?.isFinished)).toEqual([false, false, false]);
  expect(read()).toEqual(
    before.map((record) => ({ ...record, isFinished: record?.logRoot === '/log' })),
  );
});
