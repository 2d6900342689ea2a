import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { shellWord } from '../../src/basics/safe-text.js';
import { RESPONSES } from '../../src/remote/messages.js';
import { validated } from '../../src/remote/plan-schema.js';
import { decodeJson, encodeJson, protocolError } from '../../src/remote/transport/frames.js';
import type { Controller } from '../../src/remote/transport/host.js';
import { sshAccess } from '../../src/remote/transport/hosts.js';
import { remoteHost } from '../../src/remote/transport/remote-host.js';

/** Never connects. */
const hostAt = (destination: string) =>
  remoteHost(
    {} as Controller,
    { node: 'malachi@n1', root: '/v', raDir: null, ignoreFormat: true },
    sshAccess(destination),
  );

describe.each(["t\u0001';echo ran;#", "a\n\\';echo ran;'", 'a b', '$(echo ran)\t'])(
  'the name %j',
  (name) => {
    const inShell = (shell: string, script: string): string =>
      execFileSync(shell, ['-c', script], { encoding: 'utf8' });

    test('reaches a remote POSIX shell unchanged through a printed ssh command', () => {
      const line = hostAt('n1').commandLine(['malachi', name]).map(shellWord).join(' ');
      const ssh = 'ssh() { shift 2; sh -c "printf %s $*"; }';
      expect(inShell('sh', `${ssh}; ${line}`)).toBe(name);
    });
  },
);

test.each(['-V', '-V@n1', 'root@-V'])('refuses the SSH destination %s', (destination) => {
  expect(() => hostAt(destination)).toThrow('expected an SSH destination');
});

test.each(['n-1', 'a-b@n1', 'root@::1'])('accepts the SSH destination %s', (destination) => {
  expect(hostAt(destination).name).toBe(destination);
});

test('transfers integers of any realistic size', () => {
  const values = [0n, -1n, 2n ** 64n, 2n ** 2040n];
  expect(decodeJson(encodeJson(values))).toEqual(values);
});

test.each([['9'.repeat(1001)], ['0x10'], [''], [1], [['1']]])(
  'refuses the malformed integer number %#',
  ($bigint) => {
    expect(() => decodeJson(encodeJson({ $bigint }))).toThrow('protocol error');
  },
);

test('refuses a host that reports more than 1,000 nodes', () => {
  const locate = (length: number) => {
    const volume = {
      path: '/v',
      root: '/v/log',
      isNested: true,
      isBlank: false,
      directoryNames: [],
      hostname: 'h',
      obstacle: null,
    };
    const nodes = Array.from({ length }, (_, n) => ({ ...volume, owner: `malachi@n${n}` }));
    return validated(RESPONSES.locate, nodes, protocolError);
  };
  expect(locate(1000)).toHaveLength(1000);
  expect(() => locate(1001)).toThrow('at most 1000 nodes');
});
