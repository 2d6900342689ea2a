import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { tempDirectory } from '../helpers/disk/temp.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

afterEach(() => vi.unstubAllEnvs());

/** Loads the modules afresh, on a host whose only interpreter is a fake that exits after one request. */
async function host() {
  requireLinux(OPEN_FILES);
  const bin = tempDirectory();
  const mkfifo = execFileSync('sh', ['-c', 'command -v mkfifo'], { encoding: 'utf8' }).trim();
  symlinkSync(mkfifo, join(bin, 'mkfifo'));
  const log = join(bin, 'starts');
  writeFileSync(log, '');
  const install = (body: string): void =>
    writeFileSync(join(bin, 'perl'), `#!/bin/sh\nprintf x >> '${log}'\n${body}\n`, { mode: 0o755 });
  vi.resetModules();
  const { askInterpreter } = await import('../../src/disk/interpreter.js');
  vi.stubEnv('PATH', bin);
  // The newline ends the fake's `read`.
  const ask = () => askInterpreter('writers', ['\n']).kind;
  return { install, ask, starts: () => readFileSync(log).length };
}

const RESPONDS_ONCE = 'read -r request; echo -1 -1 0';

async function beginWrite(): Promise<void> {
  const { nodeDisk } = await import('../../src/disk/node-disk.js');
  const { WriteSession } = await import('../../src/engine/commit/write-session.js');
  new WriteSession(nodeDisk, { assumeStopped: true }).close();
}

async function beginLibraryCall(): Promise<void> {
  const { withController } = await import('../../src/library/hosts.js');
  await withController({}, () => Promise.resolve());
}

test('restarts a helper that has died, but only eight times in one operation', async () => {
  const { install, ask, starts } = await host();
  install(RESPONDS_ONCE);
  const kinds = Array.from({ length: 20 }, ask);
  expect(kinds.indexOf('unavailable')).toBe(9);
  expect(starts()).toBe(9);
  await beginWrite();
  expect([ask(), ask()]).toEqual(['response', 'response']);
});

test('starts a helper that never responds once in each operation', async () => {
  const { install, ask, starts } = await host();
  install('exit 1');
  expect([ask(), ask(), starts()]).toEqual(['unavailable', 'unavailable', 1]);
  install(RESPONDS_ONCE);
  await beginWrite();
  expect(ask()).toBe('response');
});

test('tries an unusable TMPDIR again in the next library call', async () => {
  const { install, ask } = await host();
  install(RESPONDS_ONCE);
  const usable = tempDirectory();
  vi.stubEnv('TMPDIR', join(usable, 'missing'));
  expect(ask()).toBe('unavailable');
  vi.stubEnv('TMPDIR', usable);
  expect(ask()).toBe('unavailable');
  await beginLibraryCall();
  expect(ask()).toBe('response');
});
