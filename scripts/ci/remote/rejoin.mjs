/** Tests for every transport: n3 returns while n1 and n2 keep serving. The tests run in order. */
import assert from 'node:assert/strict';
import { exec, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { brotliDecompressSync, crc32 } from 'node:zlib';
import { HOSTS, logFile, must, root, snapshot, waitFor } from './cluster.mjs';

const OUTAGE = join(root, 'fixtures/golden-ordinary/206-0.tar.br');
const PEERS = ['n1', 'n2'];
/** The sealed sizes of the segments that n3 has overrun. */
const OVERRUNS = { 'bills-r2-s0': 911, 'quiet-r3-s0': 222 };
/** The primary of this segment is n1. */
const ACTIVE = { segment: 'orders-r0-s2', nextOffset: 66 };
const LAGGING = [ACTIVE.segment, 'quiet-r2-s1', 'quiet-r4-s0'];
const CORRUPT = 'orders-r0-s0';

/** Stands in for a node: holds its Raft WAL open, and appends each record before passing it on. */
const NODE_SCRIPT = `
  const [, log] = process.argv.slice(1).map((path) => fs.openSync(path, 'a'));
  process.stdin.on('data', (bytes) => {
    fs.writeSync(log, bytes);
    process.stdout.write(bytes);
  });`;

/** Encodes a record with no key, no headers and an empty value. */
function frameAt(offset) {
  const frame = Buffer.alloc(39);
  const payload = frame.subarray(10);
  payload.writeBigUInt64BE(BigInt(offset));
  payload.writeBigUInt64BE(BigInt(Date.now()), 8);
  frame.write('MQ');
  frame.writeUInt32BE(payload.length, 2);
  frame.writeUInt32BE(crc32(payload), 6);
  return frame;
}

class Outage {
  nodes = [];
  produced = [];

  constructor(cluster, locate) {
    this.cluster = cluster;
    this.locate = locate;
  }

  log(host, segment) {
    return logFile(this.cluster.volumes, host, segment);
  }

  /** Replaces the contents of a volume. The directory itself is mounted on its host. */
  unpack(host) {
    const volume = join(this.cluster.volumes, host);
    for (const name of fs.readdirSync(volume)) fs.rmSync(join(volume, name), { recursive: true });
    const input = brotliDecompressSync(fs.readFileSync(OUTAGE));
    must('tar', ['-x', '-C', volume, '--strip-components=2', `v/${host}`], { input });
    must('chown', ['-R', '1000:1000', volume]);
  }

  async begin() {
    this.cluster.writeClusterFile((host) => `malachi@${host}`);
    for (const host of HOSTS) this.unpack(host);
    // The server trims no follower while a replica is down. `settle` will select this segment.
    fs.appendFileSync(this.log('n2', 'bills-r2-s0'), Buffer.alloc(4096));
    fs.rmSync(join(this.cluster.volumes, 'n2/log/bills-r2-s0/SEALED'));
    this.originalPeers = this.snapshot(PEERS);
    this.originalLogs = new Map(
      LAGGING.map((segment) => [segment, fs.readFileSync(this.log('n1', segment))]),
    );
    this.producer = setInterval(() => {
      this.produced.push(frameAt(ACTIVE.nextOffset + this.produced.length));
      this.nodes[0].stdin.write(this.produced.at(-1));
    }, 50);
    for (const host of PEERS) await this.start(host);
  }

  /** Adds a node to the replication chain. The node receives every record produced so far. */
  async start(host) {
    const { node, volume } = this.locate(host);
    const log = this.log(host, ACTIVE.segment);
    const { size } = fs.statSync(log);
    const local = join(this.cluster.volumes, host);
    const raft = join(local, `ra/malachi@${host}`);
    const wal = fs.readdirSync(raft).find((name) => name.endsWith('.wal'));
    const paths = [join(raft, wal), log].map((path) => path.replace(local, volume));
    const [program, ...args] = [...node, '-e', NODE_SCRIPT, ...paths];
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.nodes.at(-1)?.stdout.pipe(child.stdin);
    this.nodes.push(child);
    await waitFor(`the first append on ${host}`, () => {
      assert.equal(child.exitCode, null);
      return fs.statSync(log).size > size;
    });
  }

  /** Gives n3 the records that it lacked before the producer began. */
  backfill() {
    const { volumes } = this.cluster;
    must('cp', ['-a', join(volumes, 'n1/log', CORRUPT), join(volumes, 'n3/log')]);
    for (const [segment, bytes] of this.originalLogs)
      fs.writeFileSync(this.log('n3', segment), bytes);
  }

  /** Stops the nodes once they have stored every record. */
  async end() {
    clearInterval(this.producer);
    const nodes = this.nodes.splice(0).filter(({ exitCode }) => exitCode === null);
    nodes[0]?.stdin.end();
    nodes.at(-1)?.stdout.resume();
    await Promise.all(nodes.map((node) => once(node, 'exit')));
  }

  snapshot(hosts) {
    return hosts.map((host) => snapshot(join(this.cluster.volumes, host)));
  }

  /** Pastes a command into a shell, asserts its exit code and returns its standard output. */
  async paste(exitCode, line) {
    const options = { cwd: this.cluster.home, env: this.cluster.env, timeout: 300_000 };
    const [error, stdout, stderr] = await new Promise((resolve) => {
      exec(line, options, (...result) => resolve(result)).stdin.end();
    });
    assert.equal(error ? error.code : 0, exitCode, `${line}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Returns the JSON diagnosis, which must give n3 the `verdict`, if any, and order no stop. */
  async diagnose(exitCode, line, verdict) {
    const output = await this.paste(exitCode, `${line} --json`);
    const diagnosis = JSON.parse(output);
    const verdicts = verdict ? [{ node: 'malachi@n3', verdict }] : [];
    assert.deepEqual(diagnosis.stopped_nodes ?? [], verdicts, output);
    assert.equal(stepOf('stop', diagnosis), undefined, output);
    return diagnosis;
  }
}

const stepOf = (kind, { steps }) => steps.find((step) => step.kind === kind);

/** Returns the last `malachi COMMAND` of a page. */
function printed(command, page) {
  const lines = page.match(new RegExp(`^ +malachi ${command} .*`, 'gm'));
  assert.ok(lines, `no ${command} command in:\n${page}`);
  return lines.at(-1).trim();
}

async function settleOverruns(outage, line) {
  outage.unpack('n3');
  const { next } = await outage.diagnose(1, line, 'settle');
  const page = await outage.paste(1, line);
  assert.match(page, /^malachi@n3 cannot start yet\./);
  assert.equal(printed('settle', page), next[0].command);
  // The exit code reports the skipped blank tail on n2.
  const settled = await outage.paste(1, printed('settle', page));
  assert.match(await outage.paste(1, printed('diagnose', settled)), /^malachi@n3 can start\./);
  for (const [segment, size] of Object.entries(OVERRUNS))
    assert.equal(fs.statSync(outage.log('n3', segment)).size, size);
}

async function setAsideAndUndo(outage, line) {
  const path = outage.log('n3', CORRUPT);
  fs.writeFileSync(path, fs.readFileSync(path).fill(0xff, 300, 304));
  const logs = () => snapshot(join(outage.cluster.volumes, 'n3/log'));
  const corrupt = logs();
  await outage.diagnose(1, line, 'set_aside');
  const page = await outage.paste(1, line);
  assert.match(page, /^malachi@n3 cannot start yet\./);
  const [move, reverse] = page.match(/^ +\S.*\bmv .*/gm);
  for (const command of [move, reverse])
    assert.equal(/\bsudo (-n )?mv /.test(command), line.includes('--sudo'), command);
  // The move ends with a diagnosis, which follows any output of the login shell.
  assert.match(await outage.paste(1, move), /malachi@n3 can start\./);
  assert.ok(!fs.existsSync(path));
  await outage.paste(0, reverse);
  assert.deepEqual(logs(), corrupt);
}

/**
 * Declares the tests. They replace the contents of the cluster's volumes, so declare them last.
 *
 * @param transport `locate(host)` returns the command that runs Node where the host's server would
 *   run, as `node`, and the path of the `volume` there. `accessFile` is a file without which n2 is
 *   unreachable. `otherInputs` has alternatives to `--cluster`, by description.
 */
export function describeRejoin(cluster, { locate, accessFile, otherInputs = {} }) {
  const outage = new Outage(cluster, locate);
  const line = 'malachi diagnose --cluster cluster.json';

  describe('one node returns while its peers serve', () => {
    before(() => outage.begin());
    after(() => outage.end());

    test('clears an overrun node in three commands', () => settleOverruns(outage, line));

    test('gives the same advice with --plan-out, and writes no plan', async () => {
      await settleOverruns(outage, `${line} --plan-out rejoin.json`);
      assert.ok(!fs.existsSync(join(cluster.home, 'rejoin.json')));
    });

    test('clears no node while a peer is unreachable', async () => {
      fs.renameSync(accessFile, `${accessFile}.off`);
      try {
        assert.equal(stepOf('start', await outage.diagnose(3, line)), undefined);
      } finally {
        fs.renameSync(`${accessFile}.off`, accessFile);
      }
    });

    for (const [name, inputs] of [
      ['a cluster file', '--cluster cluster.json'],
      ...Object.entries(otherInputs),
    ])
      test(`sets a corrupt copy aside and moves it back, given ${name}`, () =>
        setAsideAndUndo(outage, `malachi diagnose ${inputs}`));

    test('orders no stop once the node has started', async () => {
      const { next } = await outage.diagnose(1, line, 'set_aside');
      assert.equal(next[0].data_loss, false);
      await outage.paste(1, next[0].command);
      const { steps } = await outage.diagnose(1, line, 'start');
      assert.deepEqual([steps[0].kind, steps[0].nodes], ['start', ['malachi@n3']]);
      const [check] = steps.at(-1).commands;
      assert.match(check, / --running\b/);
      outage.backfill();
      await outage.start('n3');
      const { running, raft_nodes: raftNodes } = await outage.diagnose(0, check);
      assert.equal(running.length, HOSTS.length);
      for (const { state } of raftNodes) assert.equal(state, 'intact');
    });

    test('leaves the peers unchanged, except for their own appends', async () => {
      await outage.end();
      const original = outage.originalLogs.get(ACTIVE.segment);
      for (const path of PEERS.map((host) => outage.log(host, ACTIVE.segment))) {
        assert.deepEqual(fs.readFileSync(path), Buffer.concat([original, ...outage.produced]));
        fs.truncateSync(path, original.length);
      }
      assert.deepEqual(outage.snapshot(PEERS), outage.originalPeers);
    });
  });
}
