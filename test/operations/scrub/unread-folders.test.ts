import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { place, scrubbed } from '../../helpers/operations/scrubbing.js';

const addLog = (folder: string): unknown => writeLog(folder, 10, framesOf(10, 12));

function addNote(folder: string): void {
  mkdirSync(folder);
  writeFileSync(join(folder, 'todo.txt'), '');
}

test.each([
  ['a folder with a log file', 'moved', addLog, 1],
  ['a log file two levels down', 'moved/again', addLog, 1],
  ['a copy inside itself', 'events-r0-s0', addLog, 1],
  ['a folder without a log file', 'notes', addNote, 0],
])('reports %s in a copy as inspect does', async (_, folder, fill, count) => {
  const { root, state } = place(1);
  fill(join(root, 'events-r0-s0', folder));

  const { errors } = await scrubbed(root, state);

  expect(errors).toHaveLength(count);
  expect(errors).toEqual((await inspect(nodeDisk, [root])).errors);
});
