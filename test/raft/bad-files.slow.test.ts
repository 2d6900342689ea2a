import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { unpack } from '../../scripts/released/unpack.mjs';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const BAD_FILES: Readonly<Record<string, (path: string) => void>> = {
  'a named pipe': (path) => execFileSync('mkfifo', [path]),
  'a link to a device': (path) => symlinkSync('/dev/zero', path),
  'a directory': (path) => mkdirSync(path),
  'a sparse file of 1 TiB': (path) => {
    writeFileSync(path, 'RAWA\x01');
    truncateSync(path, 2 ** 40);
  },
};

describe.each(Object.entries(BAD_FILES))('%s', (_, create) => {
  test.each(['0000000000000009.wal', 'meta.dets', 'MALACHOWMGX11B8EAD/0000000000000001.segment'])(
    'named %s is reported as damaged Raft state',
    (name) => {
      const cwd = tempDirectory();
      unpack(join(fixtures, 'golden-raft/short/volumes.tar.gz'), cwd);
      const path = join(cwd, 'n1/ra/malachi@n1', name);
      rmSync(path, { force: true });
      create(path);
      const { status, stdout, stderr } = malachi(['diagnose', '.', '--json'], { cwd });
      expect(status).toBe(1);
      expect(stdout + stderr).toContain(name);
    },
  );
});
