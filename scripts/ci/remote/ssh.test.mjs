// deploy/cluster/ssh.json against one unprivileged sshd per host and login. The tests run in order.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { after, before, test } from 'node:test';
import { Cluster, HOSTS, here, logFile, must, root, waitFor } from './cluster.mjs';
import { describeRejoin, describeRestart, describeUnobserved } from './rejoin.mjs';
import { describeSharedQuarantine } from './shared-quarantine.mjs';

const cluster = new Cluster('ssh');
const at = (...names) => join(cluster.home, ...names);
/** `ubuntu` is the node's user. `reader` can only read the volumes, unless it uses sudo. */
const LOGINS = { ubuntu: { id: 1000, firstPort: 2201 }, reader: { id: 64123, firstPort: 2211 } };
const destination = (host, user = 'ubuntu') => `${user}@${host}.example.com`;
const portOf = (host, user = 'ubuntu') => LOGINS[user].firstPort + HOSTS.indexOf(host);
const servers = new Map();

function createHome(host, user) {
  const home = at(host, 'home', user);
  const files = {
    'host-key': fs.readFileSync(at('host-key')),
    authorized: fs.readFileSync(at('user-key.pub')),
    banner: 'This malachi host is for authorized use only.\n',
    '.bashrc': `echo 'You have mail.' >&2; printf 'Welcome\\n{"load":\\0\\377 0.1'\n`,
    'sshd.conf': [
      `ListenAddress 127.0.0.1:${portOf(host, user)}`,
      `HostKey /home/${user}/host-key`,
      `AuthorizedKeysFile /home/${user}/authorized`,
      `Banner /home/${user}/banner`,
      'PidFile none',
    ].join('\n'),
  };
  fs.mkdirSync(home);
  for (const [name, text] of Object.entries(files))
    fs.writeFileSync(join(home, name), text, { mode: 0o600 });
  const { id } = LOGINS[user];
  must('chown', ['-R', `${id}:${id}`, home]);
  fs.appendFileSync(at(host, 'passwd'), `${user}:x:${id}:${id}::/home/${user}:/bin/bash\n`);
}

async function startHost(host) {
  for (const directory of ['bin', 'opt', 'lib/malachi', 'lib/shared', 'home'])
    fs.mkdirSync(at(host, directory), { recursive: true });
  fs.writeFileSync(at(host, 'bin/node'), '');
  fs.writeFileSync(at(host, 'passwd'), 'root:x:0:0::/root:/bin/sh\n');
  fs.copyFileSync(`${here}sudo.sh`, at(host, 'bin/sudo'));
  // The user may be unable to read the checkout.
  for (const path of ['package.json', 'bin', 'dist/bundle'])
    fs.cpSync(join(root, path), at(host, 'opt', path), { recursive: true });
  must('chmod', ['-R', 'a+rX', at(host)]);
  fs.chmodSync(at(host, 'bin/sudo'), 0o755);
  fs.symlinkSync('/opt/bin/malachi.js', at(host, 'bin/malachi'));
  for (const user of Object.keys(LOGINS)) createHome(host, user);

  const log = at(host, 'sshd.log');
  const namespaces = ['--mount', '--pid', '--kill-child', '--mount-proc'];
  const args = [at(host), join(cluster.volumes, host), process.execPath, at('shared')];
  const stdio = ['ignore', 'ignore', fs.openSync(log, 'w')];
  const server = spawn('unshare', [...namespaces, 'sh', `${here}ssh-host.sh`, ...args], { stdio });
  servers.set(host, server);
  await waitFor(`sshd on ${host}`, () => {
    const text = fs.readFileSync(log, 'utf8');
    assert.equal(server.exitCode, null, text);
    return text.match(/Server listening/g)?.length === Object.keys(LOGINS).length;
  });
}

before(async () => {
  for (const key of ['host-key', 'user-key'])
    must('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at(key)]);
  fs.writeFileSync(at('known'), `* ${fs.readFileSync(at('host-key.pub'), 'utf8')}`);
  const settings = [
    'HostName 127.0.0.1',
    'BatchMode yes',
    `IdentityFile ${at('user-key')}`,
    'IdentityAgent none',
    `UserKnownHostsFile ${at('known')}`,
    // The default key exchange costs several times more CPU.
    'KexAlgorithms curve25519-sha256',
    ...HOSTS.flatMap((host) =>
      Object.keys(LOGINS).map(
        (user) => `Match originalhost ${host}.example.com user ${user}\nPort ${portOf(host, user)}`,
      ),
    ),
  ];
  cluster.env.SSH_CONFIG = at('ssh.conf');
  fs.writeFileSync(at('ssh.conf'), settings.join('\n'));
  fs.mkdirSync(at('shared'));
  fs.chownSync(at('shared'), LOGINS.ubuntu.id, LOGINS.ubuntu.id);
  await Promise.all(HOSTS.map(startHost));
});

after(() => servers.forEach((server) => server.kill('SIGKILL')));

test('a host has a chatty login, an unprivileged user and only its own volume', () => {
  const script = `echo; id -u; ls /var/lib/malachi/ra; ls ${cluster.volumes} || echo hidden`;
  const output = must(`${here}bin/ssh`, [destination('n2'), script], { env: cluster.env });
  assert.match(output, /^Welcome\n.*\n1000\nn2@127\.0\.0\.1\nhidden\n$/);
});

test('plans without changing a host', () => {
  cluster.plan();
});

test('changes no host if one refuses the login', () => {
  const keys = at('n3/home/ubuntu/authorized');
  fs.renameSync(keys, `${keys}.off`);
  try {
    assert.match(cluster.apply(3), /n3@127\.0\.0\.1: cannot reach the host: .*Permission denied/);
  } finally {
    fs.renameSync(`${keys}.off`, keys);
  }
  cluster.assertOriginal();
});

test('resumes after a dropped connection, with the result of a local repair', () => {
  const [first, second] = ['audit-r0-s0', 'orders-r0-s0'].map((segment) =>
    logFile(cluster.volumes, 'n2', segment),
  );
  const damaged = [first, second].map((path) => fs.readFileSync(path));
  const output = cluster.apply(3, { DROP_HOST: destination('n2'), DROP_AFTER: first });
  assert.match(output, /n2@127\.0\.0\.1: the connection was lost/);
  assert.notDeepEqual(fs.readFileSync(first), damaged[0]);
  assert.deepEqual(fs.readFileSync(second), damaged[1]);

  cluster.apply();
  cluster.assertRepaired();
});

test('undo returns every host to its original bytes', () => {
  cluster.undo();
  cluster.assertOriginal();
});

test('plans, applies and undoes with targets instead of a cluster file', () => {
  const targets = HOSTS.map((host) => `${destination(host)}:/var/lib/malachi`).join(' ');
  const apply = `apply plan.json ${targets} --apply`;
  assert.ok(
    cluster.run(1, `diagnose ${targets} --plan-out plan.json`).includes(`malachi ${apply}`),
  );
  const restore = `restore plan.json ${targets} --apply`;
  assert.ok(cluster.run(0, apply).includes(`malachi ${restore}`));
  cluster.run(0, restore);
  cluster.assertOriginal();
});

test('inspects, searches, settles and undoes through ssh', () => {
  const targets = HOSTS.map((host) => `${destination(host)}:/var/lib/malachi`).join(' ');
  assert.match(cluster.run(1, `inspect ${targets} --only-findings`), /:\/var\/lib\/malachi\/log\//);
  assert.match(cluster.run(1, `compare ${targets}`), /--plan-out plan\.json/);
  assert.match(cluster.run(1, `plan-overrun ${targets}`), /compared with the sealed size/);
  const copy = `${destination('n3')}:/var/lib/malachi/log/orders-r0-s2`;
  assert.match(cluster.run(0, `dump ${copy} --limit 1`), /OFFSET/);

  const path = logFile(cluster.volumes, 'n3', 'orders-r0-s2');
  const { size } = fs.statSync(path);
  fs.appendFileSync(path, Buffer.alloc(4096));
  const settled = cluster.run(1, `settle ${targets} --apply --yes`);
  assert.equal(fs.statSync(path).size, size);
  cluster.run(0, `${/restore .*? --apply/.exec(settled)[0]} --yes`);
  assert.equal(fs.statSync(path).size, size + 4096);
});

test('reaches a URL despite settings for an interactive login', () => {
  const interactive = [
    'RemoteCommand tmux attach',
    'RequestTTY force',
    // The port is taken, so this forwarding would end the connection.
    `LocalForward 127.0.0.1:${portOf('n1')} 127.0.0.1:${portOf('n2')}`,
    'ExitOnForwardFailure yes',
  ];
  const config = at('interactive.conf');
  fs.writeFileSync(config, [...interactive, fs.readFileSync(at('ssh.conf'), 'utf8')].join('\n'));
  const copy = `ssh://ubuntu@127.0.0.1:${portOf('n3')}/var/lib/malachi/log/orders-r0-s0`;
  const line = `dump ${copy} --limit 1 --remote-program /opt/bin/malachi.js`;
  assert.match(cluster.run(0, line, { SSH_CONFIG: config }), /OFFSET/);
});

test('on a terminal, each question of ssh stays visible and is asked once, one at a time', async () => {
  const passphrase = 'open sesame';
  fs.copyFileSync(at('user-key'), at('locked-key'));
  must('ssh-keygen', ['-q', '-p', '-a', '1', '-P', '', '-N', passphrase, '-f', at('locked-key')]);
  const settings = fs
    .readFileSync(at('ssh.conf'), 'utf8')
    .replace('BatchMode yes', 'StrictHostKeyChecking ask')
    .replace(at('user-key'), at('locked-key'))
    .replace(at('known'), at('unknown'));
  fs.writeFileSync(at('asking.conf'), settings);
  const targets = HOSTS.map((host) => `${destination(host)}:/var/lib/malachi`).join(' ');
  const line = `'${process.execPath}' '${root}/bin/malachi.js' diagnose ${targets} --plan-out asked.json`;
  const env = { ...cluster.env, SSH_CONFIG: at('asking.conf'), TERM: 'xterm', CI: undefined };
  const terminal = spawn('script', ['-qec', `stty cols 80 rows 24; ${line}`, '/dev/null'], {
    cwd: cluster.home,
    env,
  });
  let screen = '';
  let status;
  terminal.stdout.on('data', (data) => (screen += data));
  terminal.on('close', (code) => (status = code));
  const questions = () => [...screen.matchAll(/continue connecting.*?\? |Enter passphrase.*?: /g)];
  try {
    for (let answered = 0; ; answered++) {
      await waitFor('a question', () => status !== undefined || questions().length > answered);
      if (status !== undefined) break;
      // The first pause outlasts the delay of the progress line.
      await sleep(answered === 0 ? 2500 : 300);
      const { 0: question, index } = questions()[answered];
      assert.equal(screen.slice(index), question, 'nothing is written while ssh waits');
      terminal.stdin.write(question.startsWith('Enter') ? `${passphrase}\n` : 'yes\n');
    }
  } finally {
    terminal.kill('SIGKILL');
  }
  assert.deepEqual(
    questions().map(([question]) => question.split(' ')[1]),
    HOSTS.flatMap(() => ['connecting', 'passphrase']),
  );
  assert.equal(status, 1, screen);
  assert.ok(fs.existsSync(at('asked.json')));
});

const transport = {
  locate(host) {
    const namespaces = `/proc/${servers.get(host).pid}/ns`;
    const enter = `nsenter --mount=${namespaces}/mnt --pid=${namespaces}/pid_for_children`;
    return {
      node: `${enter} -S 1000 -G 1000 /usr/local/bin/node`.split(' '),
      volume: '/var/lib/malachi',
    };
  },
  accessFile: at('n2/home/ubuntu/authorized'),
  otherInputs: {
    'targets and --sudo': `${HOSTS.map((host) => `${destination(host)}:/var/lib/malachi`).join(' ')} --sudo`,
  },
  targets: (hosts) =>
    HOSTS.map(
      (host) => `${destination(host, hosts.includes(host) ? 'reader' : 'ubuntu')}:/var/lib/malachi`,
    ).join(' '),
};

describeSharedQuarantine(cluster, (host) => `${destination(host)}:/var/lib/malachi`);
describeRejoin(cluster, transport);
describeRestart(cluster, transport);
describeUnobserved(cluster, transport);
