import { spawn } from 'node:child_process';
import { existsSync, linkSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { findFileHolders } from '../../src/disk/file-holders.js';
import { requireUnused } from '../../src/disk/in-use.js';
import type { OpenFileCheck, HeldBy, OpenMode } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { FilesOfRoot } from '../../src/disk/watched-files.js';
import { WriteSession } from '../../src/engine/commit/write-session.js';
import { restoreEntries } from '../../src/operations/restore/restore-entries.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { processName } from '../helpers/disk/process-name.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { frames } from '../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../helpers/gate/site.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

/** Starts a process that holds a file open until the test ends. @returns its pid. */
async function holdOpen(path: string, flags = 'O_RDWR'): Promise<number> {
  requireLinux(OPEN_FILES);
  const script = `
    const { O_RDONLY, O_RDWR, O_NONBLOCK } = require('fs').constants;
    require('fs').openSync(process.argv[1], ${flags}); console.log(1); setInterval(Number, 1e6)`;
  const child = spawn(process.execPath, ['-e', script, path], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => {
    child.kill('SIGKILL');
  });
  await new Promise((resolve) => child.stdout.once('data', resolve));
  return child.pid ?? 0;
}

function makeCopy(): { root: string; copy: string; file: string } {
  const root = tempDirectory();
  const copy = join(root, 'events-r0-s1');
  mkdirSync(copy);
  const file = join(copy, '00000000000000000000.log');
  writeFileSync(file, 'x');
  return { root, copy, file };
}

/** Until the test ends, only the sleeps of the check advance the clock. */
function stopClock(): { readonly ms: number } {
  const waited = { ms: 0 };
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => waited.ms);
  const sleep = vi.spyOn(Atomics, 'wait').mockImplementation((...[, , , ms]) => {
    waited.ms += Number(ms);
    return 'timed-out';
  });
  onTestFinished(() => [clock, sleep].forEach((spy) => spy.mockRestore()));
  return waited;
}

/** Whether file leases are available to detect open files. */
const canLease = nodeDisk.whoHolds([import.meta.filename], 'writers').kind !== 'unknown';

describe('the in-use check', () => {
  test('reports the process that has a file open', async () => {
    const { root, copy, file } = makeCopy();
    expect(findFileHolders(nodeDisk, { root })).toMatchObject({ holders: [] });
    const pid = await holdOpen(file);
    const holders = [{ pid, name: processName(pid), path: file, role: 'writer' }];
    expect(findFileHolders(nodeDisk, { root })).toMatchObject({ holders });
    expect(findFileHolders(nodeDisk, { root, directory: copy })).toMatchObject({ holders });
    for (const assumeStopped of [true, false]) {
      expect(() => requireUnused(nodeDisk, { root }, assumeStopped)).toThrow(
        refusal('EINUSE', `process ${pid} (${processName(pid)}) has ${file} open`),
      );
    }
  });

  test('detects an open hard link and an open deleted file', async () => {
    const { root, copy, file } = makeCopy();
    const elsewhere = tempDirectory();
    linkSync(file, join(elsewhere, 'hard'));
    const linked = await holdOpen(join(elsewhere, 'hard'));
    const holders = findFileHolders(nodeDisk, { root, directory: copy });
    expect(holders).toMatchObject({ holders: [{ pid: linked }] });

    const other = makeCopy();
    symlinkSync(other.root, join(elsewhere, 'root'));
    const deleted = await holdOpen(other.file);
    rmSync(other.file);
    expect(findFileHolders(nodeDisk, { root: join(elsewhere, 'root') })).toMatchObject({
      holders: [{ pid: deleted }],
    });
  });

  test('ignores files outside the log directory and its own descriptors', async () => {
    const { root, copy, file } = makeCopy();
    writeFileSync(`${root}-beside`, '');
    await holdOpen(`${root}-beside`);
    const own = nodeDisk.open(file, 'read');
    expect(findFileHolders(nodeDisk, { root, directory: copy })).toMatchObject({ holders: [] });
    nodeDisk.close(own);
    requireUnused(nodeDisk, { root, directory: copy }, false);
  });

  test('waits for readers, except other malachi commands', async () => {
    const { root, file } = makeCopy();
    const waited = stopClock();
    const scrub = await holdOpen(file, 'O_RDONLY | O_NONBLOCK');
    expect(requireUnused(nodeDisk, { root }, false).reading).toMatchObject([
      { pid: scrub, path: file, role: 'toolkit' },
    ]);
    expect(waited.ms).toBe(0);

    const reader = await holdOpen(file, 'O_RDONLY');
    const exitingReader = new FaultyDisk().inject(
      { kind: 'fail', code: 'ENOENT' },
      ({ path }) => waited.ms >= 200 && path.startsWith(`/proc/${reader}/`),
    );
    requireUnused(exitingReader, { root }, false);
    expect(waited.ms).toBe(200);

    // The second check of a session remembers the timeout, and retries only once. The next session waits again.
    for (const expectations of [[1050, 50], [1050]]) {
      const session = new WriteSession(nodeDisk, { assumeStopped: false });
      const volume = session.open({ root, node: null });
      for (const expectedMs of expectations) {
        const before = waited.ms;
        expect(() => volume.requireUnused(nodeDisk)).toThrow(
          refusal(
            'EINUSE',
            `process ${reader} (${processName(reader)}) has ${file} open: wait for the process to finish`,
          ),
        );
        expect(waited.ms - before).toBe(expectedMs);
      }
      session.close();
    }
  });

  test('a restore waits for a reader once, and not for each copy', async () => {
    const site = new Site();
    const segments = [0, 1, 2].map((seq) => ({ seq, start: seq * 10, length: 10 }));
    site.writeMetadata(segments);
    for (const one of segments)
      for (const host of site.hosts)
        site.write(logPath(host, one), frames(one.start, one.start + (host === 'n3' ? 12 : 10)));
    site.run(`settle v ${METADATA} --quarantine q --apply --yes`);
    await holdOpen(site.at(logPath('n3', { seq: 0, start: 0, length: 10 })), 'O_RDONLY');
    const waited = stopClock();
    for (const expectedMs of [1150, 2300]) {
      const options = { apply: true, assumeStopped: false };
      const { errors } = await restoreEntries(nodeDisk, [site.at('q')], options);
      expect(errors.map(({ code }) => code)).toEqual(['EINUSE', 'EINUSE', 'EINUSE']);
      expect(waited.ms).toBe(expectedMs);
    }
  });

  test('refuses if a node has a file open, even read-only', async () => {
    const { root, file } = makeCopy();
    const pid = await holdOpen(file, 'O_RDONLY | O_NONBLOCK');
    const disk = new FakeProcDisk({ [`/proc/${pid}/comm`]: 'beam.smp' });
    expect(() => requireUnused(disk, { root }, true)).toThrow(
      refusal('EINUSE', `process ${pid} (beam.smp) has ${file} open: the node is running`),
    );
  });

  describe.each(['EACCES', 'EIO', 'ENOTCONN'])(
    'when inspecting a process fails with %s',
    (code) => {
      test('falls back to leases, then requires --yes if the process may be a node', async () => {
        const { root, file } = makeCopy();
        const pid = await holdOpen(file);
        const { uid } = userInfo();
        const status = `PPid:\t1\nUid:\t${uid}\t${uid}\t${uid}\t${uid}\n`;
        const hiding = (name: string, answer: OpenFileCheck | null): FaultyDisk => {
          const texts = { [`/proc/${pid}/comm`]: name, [`/proc/${pid}/status`]: status };
          return new FakeProcDisk(texts, answer).inject(
            { kind: 'fail', code },
            ({ path }) => path === `/proc/${pid}/fd`,
          );
        };
        const silent: OpenFileCheck = { kind: 'unknown', reason: 'it is silent' };
        expect(findFileHolders(hiding('vim', silent), { root })).toMatchObject({ holders: [] });
        expect(requireUnused(hiding('vim', silent), { root }, false).unseen).toContainEqual({
          pid,
          name: 'vim',
        });
        expect(() => requireUnused(hiding('beam.smp', silent), { root }, false)).toThrow(
          refusal('EUNCHECKED', `process ${pid} (beam.smp) may be a Malachi node`),
        );
        const { unseen } = requireUnused(hiding('beam.smp', silent), { root }, true);
        expect(unseen).toContainEqual({ pid, name: 'beam.smp' });
        requireUnused(hiding('beam.smp', { kind: 'free' }), { root }, false);
        for (const name of canLease ? ['vim', 'beam.smp'] : []) {
          expect(() => requireUnused(hiding(name, null), { root }, true)).toThrow(
            refusal('EINUSE', `not visible from here has ${file} open`),
          );
        }
      });
    },
  );

  test("treats another user's process as a possible node if its name is beam.smp or hidden", async () => {
    const { root, file } = makeCopy();
    const pid = await holdOpen(file);
    const silent: OpenFileCheck = { kind: 'unknown', reason: 'it is silent' };
    const otherUsersProcess = (name: string): FakeProcDisk => {
      const status = `Name:\t${name}\nUid:\t4242\t4242\t4242\t4242\n`;
      const texts = { [`/proc/${pid}/comm`]: name, [`/proc/${pid}/status`]: status };
      const disk = new FakeProcDisk(texts, silent);
      disk.inject({ kind: 'fail', code: 'EACCES' }, ({ path }) => path === `/proc/${pid}/fd`);
      return disk;
    };
    const { unseen } = requireUnused(otherUsersProcess('vim'), { root }, false);
    expect(unseen.map((one) => one.pid)).not.toContain(pid);
    const hidden = otherUsersProcess('vim').inject(
      { kind: 'fail', code: 'EACCES' },
      ({ path }) => path.startsWith(`/proc/${pid}/`) && !path.endsWith('/status'),
    );
    for (const [disk, name] of [
      [otherUsersProcess('beam.smp'), 'beam.smp'],
      [hidden, '[hidden]'],
    ] as const) {
      expect(() => requireUnused(disk, { root }, false)).toThrow(
        refusal('EUNCHECKED', `process ${pid} (${name}) may be a Malachi node`),
      );
      expect(requireUnused(disk, { root }, true).unseen).toContainEqual({ pid, name });
    }
  });
});

describe('the cost of the in-use check', () => {
  const KTHREADD = '2 (kthreadd) S 0 0 0';
  test.for([
    ['skips a kernel thread', KTHREADD, ' ', 0],
    ['inspects a process whose PID may be the start of a longer one', KTHREADD, '', 1],
    ['inspects the children of an ordinary process 2', '2 (kthreadd) S 1 0 0', ' ', 1],
  ] as const)('%s', async ([, stat, end, holders], { skip }) => {
    skip(!existsSync('/proc/2'), 'needs process 2 in the /proc of Linux');
    const { root, file } = makeCopy();
    const pid = await holdOpen(file);
    const texts = { '/proc/2/stat': stat, '/proc/2/task/2/children': `3 ${pid}${end}` };
    expect(findFileHolders(new FakeProcDisk(texts), { root }).holders).toHaveLength(holders);
  });

  /** A log directory on a host without /proc. Each lease request takes one tick of a fake clock. */
  function leasedRoot(logFiles: number) {
    const volume = tempDirectory();
    const root = join(volume, 'log');
    const files = {
      own: join(root, 'events-r0-s1', '0.log'),
      index: join(root, 'events-r0-s1', '0.idx'),
      wal: join(volume, 'ra', 'malachi@a', '1.wal'),
      other: join(root, 'events-r0-s2', '1.log'),
    };
    const more = Array.from({ length: logFiles - 2 }, (_, n) => `${files.other}${n}.log`);
    for (const path of [...Object.values(files), ...more]) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, '');
    }
    const state = { now: 0, fullChecks: 0, held: '', unknown: '' };
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => state.now);
    onTestFinished(() => clock.mockRestore());
    const disk = new FaultyDisk().inject({ kind: 'fail', code: 'ENOENT' }, ({ path }) =>
      path.startsWith('/proc'),
    );
    disk.whoHolds = (paths) => {
      state.now++;
      if (paths.includes(files.other)) state.fullChecks++;
      if (paths.includes(state.unknown)) return { kind: 'unknown', reason: 'it is silent' };
      return paths.includes(state.held) ? { kind: 'held', path: state.held } : { kind: 'free' };
    };
    const checkCopy = () => requireUnused(disk, { root, directory: dirname(files.own) }, false);
    checkCopy();
    return { files, state, checkCopy, checkRoot: () => requireUnused(disk, { root }, false) };
  }

  test.each([
    [64, 2],
    [65, 1],
  ])('checks two copies among %i log files with %i full checks', (logFiles, fullChecks) => {
    const { state, checkCopy } = leasedRoot(logFiles);
    checkCopy();
    expect(state.fullChecks).toBe(fullChecks);
  });

  test.each(['own', 'wal'] as const)('never reuses the result for the %s file', (name) => {
    const { files, state, checkCopy } = leasedRoot(65);
    state.held = files[name];
    expect(checkCopy).toThrow(refusal('EINUSE', `${state.held} open`));
  });

  test.each(['held', 'unknown'] as const)('repeats the full check if an index is %s', (result) => {
    const { files, state, checkCopy } = leasedRoot(65);
    state[result] = files.index;
    checkCopy();
    expect(state.fullChecks).toBe(2);
  });

  test.each([
    ['checkRoot', 0],
    ['checkCopy', 30],
  ] as const)(
    '%s finds a writer of another copy after %i ticks, and from then on',
    (name, ticks) => {
      const leased = leasedRoot(65);
      leased.state.held = leased.files.other;
      leased.state.now += ticks;
      for (const check of [leased[name], leased.checkCopy])
        expect(check).toThrow(refusal('EINUSE', `${leased.files.other} open`));
    },
  );
});

function refusal(code: string, part: string): Error {
  const message = expect.stringContaining(part) as string;
  return expect.objectContaining({ code, exitCode: 4, message }) as Error;
}

/** Overrides the contents of small files, such as those in /proc. */
class FakeProcDisk extends FaultyDisk {
  readonly #texts: Readonly<Record<string, string>>;
  readonly #opened = new Map<number, string>();

  readonly #answer: OpenFileCheck | null;

  /** @param answer the result of `whoHolds`, or `null` to query the kernel. */
  constructor(texts: Readonly<Record<string, string>>, answer: OpenFileCheck | null = null) {
    super();
    this.#texts = texts;
    this.#answer = answer;
  }

  override open(path: string, mode: OpenMode): number {
    const text = this.#texts[path];
    // Not every kernel has this file.
    const fd = super.open(text && path.endsWith('/children') ? import.meta.filename : path, mode);
    if (text === undefined) this.#opened.delete(fd);
    else this.#opened.set(fd, text);
    return fd;
  }

  /** Reports the host PID namespace, even if the tests run in a container. */
  override readLink(path: string): string {
    return path === '/proc/self/ns/pid' ? 'pid:[4026531836]' : super.readLink(path);
  }

  override whoHolds(paths: readonly string[], by: HeldBy): OpenFileCheck {
    return this.#answer ?? super.whoHolds(paths, by);
  }

  override read(fd: number, target: Uint8Array, position: number): number {
    const text = this.#opened.get(fd);
    if (text === undefined) return super.read(fd, target, position);
    return Buffer.from(target.buffer, target.byteOffset).write(text);
  }
}

test('does not mistake a file of another mount namespace for the file at the same path', () => {
  const [root, other] = [tempDirectory(), tempDirectory()];
  const [own, foreign] = [join(root, 'a.log'), join(other, 'a.log')];
  for (const path of [own, foreign]) writeFileSync(path, '');
  const files = new FilesOfRoot(nodeDisk, { root });
  expect([own, foreign].map((path) => files.has(own, () => nodeDisk.stat(path)))).toEqual([
    true,
    false,
  ]);
});
