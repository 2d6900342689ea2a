import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { storageKind } from '../../../src/disk/file-systems.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { volatileQuarantine } from '../../../src/engine/quarantine/quarantine-durability.js';
import { malachi } from '../../helpers/cli/cli.js';
import { goldenRoot } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test.each([
  ['memory', 'persistent', 'memory'],
  ['memory', 'container', 'memory'],
  ['container', 'persistent', 'container'],
  ['memory', 'memory', null],
  ['container', 'container', null],
  ['container', 'memory', null],
  ['persistent', 'memory', null],
] as const)(
  'a quarantine on %s storage for logs on %s storage gives %s',
  (quarantine, logs, expected) => {
    const parent = tempDirectory();
    const disk = overlay(nodeDisk, {
      storageKind: (path) => (path === parent ? quarantine : logs),
    });
    expect(volatileQuarantine(disk, join(parent, 'not/yet'), ['log'])).toBe(expected);
  },
);

test('warns of a quarantine on tmpfs and still applies the change', ({ skip }) => {
  const [cwd, root] = [tempDirectory(), tempDirectory(tmpdir())];
  skip(storageKind(cwd) !== 'memory' || storageKind(root) === 'memory', 'needs tmpfs and a disk');
  cpSync(join(goldenRoot, 'torn-payload'), join(root, 't-r0-s0'), { recursive: true });
  const { status, stderr } = malachi(['recover', root, '--apply'], { cwd });
  expect(stderr).toContain('Warning: the quarantine ./malachi-quarantine is in memory');
  expect(status).toBe(0);
});
