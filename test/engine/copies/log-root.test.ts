import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { checkFormat } from '../../../src/engine/copies/log-root.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test('a format marker that is a link to nothing is no missing one: what it says is not known', () => {
  const root = tempDirectory();
  expect(() => {
    checkFormat(nodeDisk, root);
  }).not.toThrow();
  symlinkSync('/nowhere/malachi.format', join(root, 'malachi.format'));
  expect(() => {
    checkFormat(nodeDisk, root);
  }).toThrow(expect.objectContaining({ code: 'EFORMAT', exitCode: 4 }) as Error);
});
