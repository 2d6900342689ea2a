/**
 * A test bed of four simulated hosts. Each has its own log directory and mock node, and is reached
 * through Ansible's local connection or SSH on the loopback interface.
 */
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  chmodSync,
  lstatSync,
  mkdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = fileURLToPath(new URL('.', import.meta.url));
const root = join(here, '../../..');
export const HOSTS = ['n1', 'n2', 'n3', 'n4'];
const LOCAL = {
  ansible_connection: 'local',
  ansible_python_interpreter: join(here, 'python/python3'),
};

/** Runs a program and returns its exit code and combined output. */
function run(program, args, options = {}) {
  return new Promise((done) => {
    const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    let text = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (piece) => (text += piece));
    }
    child.on('close', (status, signal) => done({ status, signal, text }));
  });
}

function must(program, args) {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0)
    throw new Error(`${program} ${args.join(' ')}: exit ${status}\n${stdout}${stderr}`);
  return stdout;
}

export class Bed {
  constructor() {
    this.home = mkdtempSync(join(tmpdir(), 'fleet-'));
    this.program = join(this.home, 'malachi');
    writeFileSync(
      this.program,
      `#!/bin/sh
exec ${process.execPath} ${root}/bin/malachi.js "$@"
`,
    );
    chmodSync(this.program, 0o755);
  }

  /**
   * Recreates the hosts from `cluster.json` and starts all nodes.
   *
   * @param host the only host to receive faults. By default, every host does.
   * @param shared whether all hosts have the same work directory.
   */
  reset(host = null, { shared = false } = {}) {
    this.stopNodes();
    this.shared = shared;
    for (const name of [...HOSTS, 'cluster', 'nodes.log', 'work']) {
      rmSync(join(this.home, name), { recursive: true, force: true });
    }
    const spec = JSON.parse(readFileSync(join(here, 'cluster.json'), 'utf8'));
    for (const { copies = {} } of spec.cluster.segments) {
      for (const node in copies)
        if (host && node !== `malachi@${host}`) copies[node] = { fenced: true };
    }
    writeFileSync(join(this.home, 'spec.json'), JSON.stringify(spec));
    must(this.program, [
      'fixture',
      join(this.home, 'spec.json'),
      '--out',
      join(this.home, 'cluster'),
    ]);
    for (const name of HOSTS) {
      mkdirSync(join(this.home, name));
      renameSync(join(this.home, 'cluster', name), join(this.home, name, 'data'));
      this.node('start', name);
    }
    rmSync(join(this.home, 'nodes.log'));
    this.writeInventory();
  }

  /** The host's `malachi_work_dir`. */
  work(host) {
    return join(this.home, this.shared ? '' : host, 'work');
  }

  /** The names of everything in the work directories except the quarantine. */
  get leftovers() {
    return [...new Set(HOSTS.map((host) => this.work(host)))]
      .flatMap((work) => (existsSync(work) ? readdirSync(work) : []))
      .filter((name) => name !== 'quarantine');
  }

  /** @param changes variable overrides, keyed by host name. */
  writeInventory(changes = {}) {
    const node = (action) => `${here}node.sh ${action} ${this.home}/{{ inventory_hostname }}`;
    const vars = {
      ansible_host: '127.0.0.1',
      ...LOCAL,
      malachi_node: 'malachi@{{ inventory_hostname }}',
      malachi_log_root: `${this.home}/{{ inventory_hostname }}/data`,
      malachi_metadata: [join(this.home, 'cluster/metadata.json')],
      malachi_program: [this.program],
      malachi_controller_program: [this.program],
      malachi_is_running: node('running'),
      malachi_stop: node('stop'),
      malachi_start: node('start'),
      malachi_ready_delay: 1,
      malachi_work_dir: this.work('{{ inventory_hostname }}'),
    };
    const hosts = Object.fromEntries(HOSTS.map((host) => [host, changes[host] ?? {}]));
    writeFileSync(join(this.home, 'hosts.json'), JSON.stringify({ malachi: { hosts, vars } }));
  }

  /** Runs a playbook and returns its exit code, output and change count. */
  async play(name, args = [], environment = {}) {
    const playbook = join(root, 'deploy/ansible', `${name}.yml`);
    const env = {
      ...process.env,
      ANSIBLE_CONFIG: join(here, 'ansible.cfg'),
      ANSIBLE_SSH_CONTROL_PATH_DIR: join(this.home, 'cp'),
      KILL_COUNT: join(this.home, 'events'),
      TMPDIR: this.home,
      PWD: this.home,
      ...environment,
    };
    const options = { env, cwd: this.home, detached: true };
    const answer = await run('ansible-playbook', ['-i', 'hosts.json', playbook, ...args], options);
    const recap = answer.text.split('PLAY RECAP')[1] ?? '';
    const changed = [...recap.matchAll(/changed=(\d+)/g)].reduce(
      (sum, [, n]) => sum + Number(n),
      0,
    );
    return { ...answer, changed };
  }

  /** Runs a writing command on a host and kills it just before disk change number `change`. */
  killInside(host, command, change) {
    const env = {
      ...process.env,
      NODE_OPTIONS: `--require ${here}kill-inside.cjs`,
      KILL_INSIDE: String(change),
    };
    const place = join(this.home, host);
    const inputs = [
      `--node=malachi@${host}=${place}/data`,
      `--metadata=${this.home}/cluster/metadata.json`,
      `--quarantine=${this.work(host)}/quarantine`,
    ];
    this.node('stop', host);
    mkdirSync(this.work(host), { recursive: true });
    const { signal, stderr } = spawnSync(this.program, [...command, '--apply', ...inputs], { env });
    if (signal !== 'SIGKILL') throw new Error(`${command.join(' ')} was not killed: ${stderr}`);
    this.node('start', host);
  }

  /** Writes what an interrupted run of 0.11.0 leaves: received ranges, and a marker that names no node. */
  leaveLegacyRun(host, { marker = true } = {}) {
    const directory = join(this.work(host), 'run');
    mkdirSync(join(directory, 'malachi-fleet.abcd1234/bills-r0-s1'), { recursive: true });
    if (marker) writeFileSync(join(directory, 'stopped'), '');
  }

  /** Registers a shell command to run once after the host's node stops. */
  whenStopped(host, command) {
    writeFileSync(join(this.home, host, 'when-stopped'), command);
  }

  node(action, host) {
    return must(join(here, 'node.sh'), [action, join(this.home, host)]);
  }

  /** The nodes' starts and stops since the reset, as `[host, action]`. */
  get nodeLog() {
    const path = join(this.home, 'nodes.log');
    if (!existsSync(path)) return [];
    return readFileSync(path, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => line.split(' '));
  }

  /** The maximum number of replicas of any one segment that were down simultaneously. */
  get mostReplicasDown() {
    const metadata = JSON.parse(readFileSync(join(this.home, 'cluster/metadata.json'), 'utf8'));
    const segments = metadata.topics.flatMap(({ ranges }) =>
      ranges.flatMap((range) => range.segments),
    );
    const down = new Set();
    let most = 0;
    for (const [host, action] of this.nodeLog) {
      if (action === 'stop') down.add(`malachi@${host}`);
      else down.delete(`malachi@${host}`);
      for (const { replica_set: replicas } of segments) {
        most = Math.max(most, replicas.filter((node) => down.has(node)).length);
      }
    }
    return most;
  }

  /** Runs `malachi compare` on all log directories. */
  compare() {
    const nodes = HOSTS.flatMap((host) => [
      '--node',
      `malachi@${host}=${join(this.home, host, 'data')}`,
    ]);
    const metadata = join(this.home, 'cluster/metadata.json');
    const args = ['compare', '--json', ...nodes, '--metadata', metadata];
    const { status, stdout } = spawnSync(this.program, args, { encoding: 'utf8' });
    return { status, answer: JSON.parse(stdout) };
  }

  /** Hashes the names, types, sizes, timestamps and contents of all files on the hosts. */
  hash() {
    const hash = createHash('sha256');
    const visit = (path) => {
      const { mode, size, mtimeMs, ctimeMs, ino } = lstatSync(path);
      hash.update(JSON.stringify([path, mode, size, mtimeMs, ctimeMs, ino]));
      const kind = lstatSync(path);
      if (kind.isDirectory()) for (const name of readdirSync(path).sort()) visit(join(path, name));
      else hash.update(kind.isSymbolicLink() ? readlinkSync(path) : readFileSync(path));
    };
    for (const host of HOSTS) visit(join(this.home, host));
    if (existsSync(join(this.home, 'work'))) visit(join(this.home, 'work'));
    return hash.digest('hex');
  }

  stopNodes() {
    for (const host of HOSTS) if (existsSync(join(this.home, host, 'pid'))) this.node('stop', host);
  }

  close() {
    this.stopNodes();
    if (this.sshd) process.kill(this.sshd);
    rmSync(this.home, { recursive: true, force: true });
  }

  /** Returns host variables for SSH, which is about 50% slower, or none if sshd is unavailable. */
  startSshd() {
    if (!existsSync('/usr/sbin/sshd')) return {};
    const at = (name) => join(this.home, name);
    const port = 20_000 + (process.pid % 20_000);
    for (const key of ['host-key', 'user-key'])
      must('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at(key)]);
    const settings = [
      `Port ${port}`,
      'ListenAddress 127.0.0.1',
      `HostKey ${at('host-key')}`,
      `AuthorizedKeysFile ${at('user-key.pub')}`,
      'StrictModes no',
      'UsePAM no',
      'Subsystem sftp internal-sftp',
      `PidFile ${at('sshd.pid')}`,
    ];
    writeFileSync(at('sshd.conf'), `${settings.join('\n')}\n`);
    writeFileSync(at('known'), `[127.0.0.1]:${port} ${readFileSync(at('host-key.pub'), 'utf8')}`);
    mkdirSync('/run/sshd', { recursive: true });
    must('/usr/sbin/sshd', ['-f', at('sshd.conf'), '-E', at('sshd.log')]);
    const login = [
      '-i',
      at('user-key'),
      '-o',
      `UserKnownHostsFile=${at('known')}`,
      '-p',
      `${port}`,
      '127.0.0.1',
    ];
    for (let tries = 0; tries < 50; tries++) {
      if (spawnSync('ssh', [...login, 'true']).status === 0) {
        this.sshd = Number(readFileSync(at('sshd.pid'), 'utf8'));
        return {
          ansible_connection: 'ssh',
          ansible_python_interpreter: '/usr/bin/python3',
          ansible_port: port,
          ansible_ssh_private_key_file: at('user-key'),
          ansible_ssh_common_args: `-o UserKnownHostsFile=${at('known')}`,
        };
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    }
    throw new Error(readFileSync(at('sshd.log'), 'utf8'));
  }
}
