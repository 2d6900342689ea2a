import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { checkFormat } from '../../../src/engine/copies/log-root.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test('treats a dangling format marker symlink as unreadable, not missing', () => {
  const root = tempDirectory();
  expect(() => {
    checkFormat(nodeDisk, root);
  }).not.toThrow();
  symlinkSync('/nowhere/malachi.format', join(root, 'malachi.format'));
  expect(() => {
    checkFormat(nodeDisk, root);
  }).toThrow(expect.objectContaining({ code: 'EFORMAT', exitCode: 4 }) as Error);
});
