/** Damaged copies of a stopped cluster's volumes, and a controller that repairs them remotely. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

export const here = fileURLToPath(new URL('.', import.meta.url));
export const root = join(here, '../../..');
export const HOSTS = ['n1', 'n2', 'n3'];
const QUARANTINE = 'malachi-quarantine';
const nodeOf = (host) => `${host}@127.0.0.1`;

export function must(program, args, options = {}) {
  return execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe', ...options });
}

export async function waitFor(description, condition) {
  for (const deadline = Date.now() + 60_000; !condition(); await sleep(20))
    assert.ok(Date.now() < deadline, `timed out waiting for ${description}`);
}

export class Cluster {
  /** @param name the name of a cluster file in deploy/cluster. */
  constructor(name) {
    this.home = fs.mkdtempSync(join(tmpdir(), `${name}-`));
    this.env = { ...process.env, PATH: `${here}bin:${process.env.PATH}` };
    this.name = name;
    this.writeClusterFile(nodeOf);
    this.volumes = join(this.home, 'volumes');
    createVolumes(this.volumes);
    this.original = snapshot(this.volumes);
  }

  /** A fixture's node names are stored in its Raft log. They are the only edit to the file. */
  writeClusterFile(nameOf) {
    let text = fs.readFileSync(join(root, 'deploy/cluster', `${this.name}.json`), 'utf8');
    Object.keys(JSON.parse(text).nodes).forEach((node, n) => {
      text = text.replaceAll(`"${node}":`, `"${nameOf(HOSTS[n])}":`);
    });
    fs.writeFileSync(join(this.home, 'cluster.json'), text);
  }

  /** Replaces the contents of volumes with a real outage. Each directory itself is mounted on its host. */
  installOutage(name, hosts = HOSTS) {
    const archive = join(root, `fixtures/golden-ordinary/${name}.tar.br`);
    const input = brotliDecompressSync(fs.readFileSync(archive));
    for (const host of hosts) {
      const volume = join(this.volumes, host);
      for (const child of fs.readdirSync(volume))
        fs.rmSync(join(volume, child), { recursive: true });
      must('tar', ['-x', '-C', volume, '--strip-components=2', `v/${host}`], { input });
      must('chown', ['-R', '1000:1000', volume]);
    }
  }

  /** Runs the controller, asserts its exit code and returns its output as one line. */
  run(exitCode, line, env = {}) {
    return malachi(exitCode, line.split(' '), { cwd: this.home, env: { ...this.env, ...env } });
  }

  plan() {
    const output = this.run(1, 'diagnose --cluster cluster.json --plan-out plan.json');
    assert.match(output, /Wrote plan\.json/);
    this.assertOriginal();
  }

  /** Omits --assume-stopped, which would skip an unavailable check for running nodes. */
  apply(exitCode = 0, env = {}) {
    return this.run(exitCode, 'apply plan.json --cluster cluster.json --apply', env);
  }

  undo() {
    return this.run(0, 'restore plan.json --cluster cluster.json --apply');
  }

  assertOriginal() {
    assert.deepEqual(snapshot(this.volumes), this.original);
    // An undo leaves its record in the quarantine, and no backup.
    for (const path of HOSTS.map((host) => join(this.volumes, host, QUARANTINE)))
      for (const name of fs.existsSync(path) ? fs.readdirSync(path, { recursive: true }) : [])
        assert.match(name, /^\w{16}(\/restored\.[^/]+\.json)?$/);
  }

  assertRepaired() {
    assert.deepEqual(snapshot(this.volumes), localRepair());
    for (const host of ['n1', 'n2'])
      assert.equal(fs.readdirSync(join(this.volumes, host, QUARANTINE)).length, 1);
  }
}

function malachi(exitCode, args, options) {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(root, 'bin/malachi.js'), ...args],
    { encoding: 'utf8', timeout: 300_000, ...options },
  );
  assert.equal(status, exitCode, `malachi ${args.join(' ')}: exit ${status}\n${stdout}${stderr}`);
  return `${stdout} ${stderr}`.replace(/\s+/g, ' ');
}

export function logFile(volumes, host, segment) {
  const directory = join(volumes, host, 'log', segment);
  return join(
    directory,
    fs.readdirSync(directory).find((name) => name.endsWith('.log')),
  );
}

/** Copies the fixture, damages every node differently and gives the files to the server's user. */
function createVolumes(volumes) {
  for (const host of HOSTS)
    fs.cpSync(join(root, 'fixtures/golden-control/killed', host), join(volumes, host), {
      recursive: true,
    });
  for (const [host, segment, position] of [
    ['n1', 'orders-r0-s0', 300],
    ['n2', 'audit-r0-s0', 500],
    ['n2', 'orders-r0-s0', 800],
  ]) {
    const path = logFile(volumes, host, segment);
    const bytes = fs.readFileSync(path);
    bytes[position] ^= 0xff;
    fs.writeFileSync(path, bytes);
  }
  fs.truncateSync(logFile(volumes, 'n1', 'orders-r0-s3'), 400);
  fs.rmSync(join(volumes, 'n3/log/orders-r0-s1'), { recursive: true });
  must('chown', ['-R', '1000:1000', volumes]);
}

let repaired;

/** The result of `malachi repair` with all volumes on one machine. */
function localRepair() {
  if (repaired) return repaired;
  const cwd = fs.mkdtempSync(join(tmpdir(), 'local-'));
  createVolumes(join(cwd, 'volumes'));
  const damaged = snapshot(join(cwd, 'volumes'));
  const nodes = HOSTS.flatMap((host) => [
    `--node=${nodeOf(host)}=volumes/${host}/log`,
    `--ra-dir=volumes/${host}/ra`,
  ]);
  malachi(0, ['repair', ...nodes, '--apply'], { cwd });
  repaired = snapshot(join(cwd, 'volumes'));
  assert.notDeepEqual(repaired, damaged);
  return repaired;
}

/** Maps each path outside the quarantines to its owner, mode and content hash. */
export function snapshot(volumes) {
  const entries = fs
    .readdirSync(volumes, { recursive: true })
    .filter((name) => name.split('/')[1] !== QUARANTINE)
    .map((name) => {
      const path = join(volumes, name);
      const stat = fs.lstatSync(path);
      const hash =
        stat.isFile() && createHash('sha256').update(fs.readFileSync(path)).digest('hex');
      return [name, `${stat.uid}:${stat.gid} ${stat.mode.toString(8)} ${hash}`];
    });
  return Object.fromEntries(entries);
}
