import { describe, expect, test } from 'vitest';
import { requireLocalOptions } from '../../src/cli/local-options.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { parseRemoteTarget } from '../../src/operations/cluster/remote-target.js';
import { bindHostOptions, renderCommand } from '../../src/policy/commands/command-call.js';
import { hostCommand } from '../../src/remote/transport/host-command.js';
import { mayRejectOverrides, withAccessAdvice } from '../../src/remote/transport/host-failure.js';

describe('a target', () => {
  test.each([
    ['n1:data', 'n1', 'n1', 'data'],
    ['n1:', 'n1', 'n1', '.'],
    ['n1:~/data', 'n1', 'n1', 'data'],
    ['n1:a@b:c', 'n1', 'n1', 'a@b:c'],
    ['ssh:/v', 'ssh', 'ssh', '/v'],
    ['ops@corp.example@n1:/v', 'ops@corp.example@n1', 'n1', '/v'],
    ['[n1]:/v', 'n1', 'n1', '/v'],
    ['root@[fe80::1%eth0]:/v', 'root@fe80::1%eth0', 'fe80::1%eth0', '/v'],
    ['[::ffff:127.0.0.1]:/v', '::ffff:127.0.0.1', '::ffff:127.0.0.1', '/v'],
    ['ssh://root@n1/a%20b', 'root@n1', 'n1', '/a b'],
    ['ssh://n1:65535/v', 'ssh://n1:65535', 'n1', '/v'],
    ['ssh://n1:2222:/a%20b', 'ssh://n1:2222', 'n1', '/a%20b'],
    ['ssh://ops@corp@n1:22/v', 'ssh://ops%40corp@n1:22', 'n1', '/v'],
    ['ssh://[fe80::1%25lo]:22/v', 'ssh://[fe80::1%lo]:22', 'fe80::1%lo', '/v'],
    ['scp://n1/data', 'n1', 'n1', 'data'],
    ['scp://n1:22//v', 'ssh://n1:22', 'n1', '/v'],
  ])('%s is remote', (text, ssh, host, path) => {
    expect(parseRemoteTarget(text)).toEqual({ text, ssh, host, path });
  });

  test.each(['data', './n1:data', '/a:b', ':data', '[n1]/a:b'])('%s is local', (text) => {
    expect(parseRemoteTarget(text)).toBeNull();
  });

  test.each(['ssh://', 'ssh://n1', 'ssh://n1:0/v', 'ssh://n1:65536/v', 'ssh://n1:x/v', 'ssh:///v'])(
    '%s is refused',
    (text) => {
      expect(() => parseRemoteTarget(text)).toThrow('expected ssh://[USER@]HOST[:PORT]/PATH');
    },
  );

  test.each([
    ['--node', 'malachi@n1=n1:data/log'],
    ['--metadata', 'n1:metadata.json'],
    ['--ra-dir', 'ssh://n1/v/ra'],
    ['--donor', 'root@n1:/backup'],
    ['--cluster', 'n1:cluster.json'],
  ])('is refused in %s', (flag, value) => {
    const check = (text: string) => () =>
      requireLocalOptions(nodeDisk, { name: 'diagnose', options: [{ flag, value: text }] });
    expect(check(value)).toThrow(`${flag} ${value}: expected a local path, found a remote one`);
    expect(check(flag === '--node' ? 'malachi@::1=./a:b' : './a:b')).not.toThrow();
  });

  test.each(['recover', 'reindex', 'salvage', 'apply'])('is refused as the path of %s', (name) => {
    expect(() => requireLocalOptions(nodeDisk, { name, operands: ['n1:/v'] })).toThrow(
      'n1:/v: expected a local path, found a remote one',
    );
  });
});

describe('the command for a host', () => {
  const unset = { program: null, raDir: null };
  const defaults = { sudo: true, remoteProgram: '/opt/my malachi' };

  test('overrides the settings that scp overrides', () => {
    const { argv, plainArgv } = hostCommand({ ...unset, ssh: 'n1' });
    expect(argv.join(' ')).toBe(
      'ssh -T -x -oPermitLocalCommand=no -oClearAllForwardings=yes -oRemoteCommand=none -oForwardAgent=no n1 malachi agent',
    );
    expect(plainArgv).toEqual(['ssh', '-T', 'n1', 'malachi', 'agent']);
  });

  test.each([
    [{ ssh: 'n1' }, "ssh n1 sudo -n '/opt/my malachi' dump"],
    [{ ssh: 'n1', program: 'malachi' }, 'ssh n1 sudo -n malachi dump'],
    [{ ssh: 'ssh://a%40b@[::1]:22', program: '~/m' }, 'ssh -p22 a@b@::1 sudo -n ./m dump'],
    [{ exec: ['env'] }, 'env /opt/my malachi dump'],
  ])('takes the options that %j leaves open', (access, line) => {
    const { commandLine } = hostCommand({ ...unset, ...access }, defaults);
    expect(commandLine(['malachi', 'dump']).join(' ')).toBe(line);
  });

  test('refuses a program that looks like an option', () => {
    expect(() => hostCommand({ ...unset, ssh: 'n1' }, { remoteProgram: '-V' })).toThrow(
      'expected the path of malachi',
    );
  });

  test.each([
    ['', true],
    ['command-line: line 0: Bad configuration option: remotecommand', true],
    ['exec: -oPermitLocalCommand=no: not found', true],
    ['ssh: Could not resolve hostname db-x', false],
    ['root@n1: Permission denied (publickey).', false],
    ['Host key verification failed.', false],
    ['sudo: a password is required', false],
    ['sh: 1: malachi: not found', false],
  ])('after %j, is tried without the overrides: %s', (stderr, expected) => {
    const end = {
      status: 255,
      signal: null,
      timedOut: false,
      wasAnswered: false,
      startError: null,
      stderr,
    };
    expect(mayRejectOverrides({ ...end, argv: [], noise: '' })).toBe(expected);
    expect(mayRejectOverrides({ ...end, argv: [], noise: null })).toBe(false);
  });
});

test('a suggested command repeats --sudo if it reaches the hosts', () => {
  const target = { text: 'n1:/v', nodes: 1 };
  const given = [{ flag: '--sudo' }, { flag: '--node', value: 'a=/v/log', target }];
  const { options = [] } = bindHostOptions({ name: 'diagnose', options: given });
  const nodes = options.slice(1);
  expect([
    renderCommand({ name: 'diagnose', options }),
    renderCommand({ name: 'settle', options: [...nodes, { flag: '--apply' }] }),
    renderCommand({ name: 'repair', options }),
  ]).toEqual([
    'malachi diagnose n1:/v --sudo',
    'malachi settle n1:/v --sudo --apply',
    'malachi repair n1:/v',
  ]);
});

test('denied access points to --sudo only on a remote host', () => {
  const problem = { code: 'EACCES', message: '/v: permission denied' };
  expect(withAccessAdvice({ isRemote: true }, problem)).toContain('use --sudo');
  expect(withAccessAdvice({ isRemote: false }, problem)).toBe(problem.message);
});
