import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { containsPath } from '../../../src/basics/paths.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { isStoredOnVolume } from '../../../src/engine/quarantine/backup-origin.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test.each([
  ['n1/q', 'n1/log', 'n1', true],
  ['n1/a/q', 'n1/data', 'n1', true],
  ['q', 'n1/log', '.', false],
  ['n10/q', 'n1/log', '.', false],
  ['q', 'n1', 'n1', false],
  ['n1/q', 'n1/log', 'n1/log', false],
  ['n1/q', 'n1/log', 'n1/q', false],
])(
  'a backup in %s is on the volume of %s, with a mount at %s: %s',
  (backup, log, mount, expected) => {
    const top = tempDirectory();
    for (const path of [backup, log]) mkdirSync(join(top, path), { recursive: true });
    const disk = overlay(nodeDisk, {
      stat: (path) => ({
        ...nodeDisk.stat(path),
        identity: containsPath(join(top, mount), path) ? '2:1' : '1:1',
      }),
    });
    const [entry, root] = [join(top, backup, 'entry'), join(top, log)];
    expect(isStoredOnVolume(disk, entry, root, join(root, 't-r0-s0'))).toBe(expected);
  },
);
