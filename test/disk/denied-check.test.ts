/* The refusal when no process is visible and the kernel rejects a lease. The helper process is simulated. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type * as FileSystems from '../../src/disk/file-systems.js';
import { observeNode, requireUnused } from '../../src/disk/in-use.js';
import { askInterpreter } from '../../src/disk/interpreter.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { requireLinux } from '../helpers/machine/linux.js';

vi.mock('../../src/disk/interpreter.js');
vi.mock('../../src/disk/file-systems.js', async (load) => ({
  ...(await load<typeof FileSystems>()),
  isLocalFileSystem: () => true,
}));

const { EACCES, EAGAIN, EINVAL, ENOLCK } = constants.errno;
const CHECK_FIRST = 'check that no node is running on this volume. Before you stop a node';
const OWNER_FIRST =
  "run malachi as the files' owner or as root (over SSH, use --sudo). Before you stop a node";

/** @param errnos the result of a lease on each file. By default, the lease is granted. */
function volumeWith(errnos: { readonly log?: number; readonly wal?: number }) {
  requireLinux('file leases');
  const volume = tempDirectory();
  const root = join(volume, 'log');
  const files = { log: join(root, 'events-r0-s1/0.log'), wal: join(volume, 'ra/malachi@a/1.wal') };
  for (const path of Object.values(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
  }
  vi.mocked(askInterpreter).mockImplementation((_, [path]) => {
    const errno = path === files.wal ? errnos.wal : errnos.log;
    const line = errno === undefined ? '-1 -1 0' : errno === EAGAIN ? '0 -1 0' : `-1 0 ${errno}`;
    return { kind: 'response', line };
  });
  const disk = new FaultyDisk().inject({ kind: 'fail', code: 'ENOENT' }, ({ path }) =>
    path.startsWith('/proc'),
  );
  return {
    disk,
    root,
    files,
    check: (assumeStopped = false) => requireUnused(disk, { root }, assumeStopped),
  };
}

function refusal(code: string, part: string): Error {
  return expect.objectContaining({
    code,
    message: expect.stringContaining(part) as string,
  }) as Error;
}

test.each([
  ['log', { log: EACCES }],
  ['wal', { wal: EACCES }],
  ['log', { log: EACCES, wal: EINVAL }],
  ['wal', { log: EINVAL, wal: EACCES }],
] as const)(
  'advises running as the owner of the %s before --assume-stopped, given %j',
  (name, errnos) => {
    const { files, check } = volumeWith(errnos);
    const reason = `this user is not permitted to check whether ${files[name]} is open (EACCES)`;
    expect(check).toThrow(refusal('EUNCHECKED', `${reason}: ${OWNER_FIRST}`));
    expect(check(true)).toEqual({ unseen: [], isInconclusive: true, reading: [] });
  },
);

test.each([false, true])(
  'is conclusive if leases rule out a writer (--assume-stopped: %s)',
  (assumeStopped) => {
    expect(volumeWith({}).check(assumeStopped).isInconclusive).toBe(false);
  },
);

test('advises running as the owner if the Raft directory is private', () => {
  const { disk, files, check } = volumeWith({});
  disk.inject({ kind: 'fail', code: 'EACCES' }, ({ path }) => path === dirname(files.wal));
  expect(check).toThrow(refusal('EUNCHECKED', 'the Raft directory cannot be read'));
  expect(check).toThrow(refusal('EUNCHECKED', OWNER_FIRST));
});

test('refuses an open log file even with --assume-stopped, although the check of the WAL is denied', () => {
  const { files, check } = volumeWith({ log: EAGAIN, wal: EACCES });
  expect(() => check(true)).toThrow(refusal('EINUSE', `${files.log} open`));
});

test('does not take a node for stopped if the check is denied', () => {
  const { disk, root } = volumeWith({ wal: EACCES });
  expect(observeNode(disk, { root })).toBe('unknown');
});

test.each([
  ['EINVAL', EINVAL],
  ['ENOLCK', ENOLCK],
  ['EUCLEAN', 117],
  ['errno 999', 999],
])('reports %s without advising another user', (name, errno) => {
  const { files, check } = volumeWith({ log: errno });
  expect(check).toThrow(refusal('EUNCHECKED', `${files.log} is open (${name}): ${CHECK_FIRST}`));
});
