/** Tests in which n3 returns while n1 and n2 keep serving. The tests run in order. */
import assert from 'node:assert/strict';
import { exec, spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { HOSTS, logFile, must, snapshot, waitFor } from './cluster.mjs';

const OUTAGE = '206-0';
const PEERS = ['n1', 'n2'];
/** The sealed sizes of the segments that n3 has overrun. */
const OVERRUNS = { 'bills-r2-s0': 911, 'quiet-r3-s0': 222 };
/** The primary of this segment is n1. */
const ACTIVE = { segment: 'orders-r0-s2', nextOffset: 66 };
const LAGGING = [ACTIVE.segment, 'quiet-r2-s1', 'quiet-r4-s0'];
const CORRUPT = 'orders-r0-s0';

const nodeOf = (host) => `malachi@${host}`;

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

/**
 * Stores a node's output until the next node starts. An unread pipe is full after about 700 records, and its node
 * then cannot exit.
 */
const backlogOf = (node) => node.stdout.pipe(new PassThrough({ highWaterMark: 2 ** 30 }));

const hasExited = ({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null;

/** Ends the input of a chain of nodes, and waits until they have stored it. */
async function stopChain(nodes) {
  nodes[0]?.stdin.end();
  try {
    await waitFor('the nodes to exit', () => nodes.every(hasExited));
  } finally {
    for (const node of nodes) node.kill('SIGKILL');
  }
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

  unpack(host) {
    this.cluster.installOutage(OUTAGE, [host]);
  }

  async begin({ hasBlankTail = true } = {}) {
    this.cluster.writeClusterFile(nodeOf);
    for (const host of HOSTS) this.unpack(host);
    if (hasBlankTail) {
      // The server trims no follower while a replica is down. `settle` will select this segment.
      fs.appendFileSync(this.log('n2', 'bills-r2-s0'), Buffer.alloc(4096));
      fs.rmSync(join(this.cluster.volumes, 'n2/log/bills-r2-s0/SEALED'));
    }
    this.originalPeers = this.snapshot(PEERS);
    this.originalLogs = new Map(
      LAGGING.map((segment) => [segment, fs.readFileSync(this.log('n1', segment))]),
    );
    this.produce();
    for (const host of PEERS) await this.start(host);
  }

  produce() {
    clearInterval(this.producer);
    this.producer = setInterval(() => {
      this.produced.push(frameAt(ACTIVE.nextOffset + this.produced.length));
      this.nodes[0].stdin.write(this.produced.at(-1));
    }, 50);
  }

  /** Stops the producer, and waits until the running nodes have stored every record. */
  async idle() {
    clearInterval(this.producer);
    const log = this.log(HOSTS[this.nodes.length - 1], ACTIVE.segment);
    await waitFor('the last append', () => fs.readFileSync(log).equals(this.acknowledged()));
  }

  /** The log of the active segment with every record produced so far. */
  acknowledged() {
    return Buffer.concat([this.originalLogs.get(ACTIVE.segment), ...this.produced]);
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
    this.nodes.at(-1)?.backlog.pipe(child.stdin);
    this.nodes.push(Object.assign(child, { backlog: backlogOf(child) }));
    await waitFor(`the first append on ${host}`, () => {
      assert.equal(child.exitCode, null);
      return fs.statSync(log).size > size;
    });
  }

  /** Stops n3. It receives the records that it misses at its next start. */
  async stopReturningNode() {
    const [node] = this.nodes.splice(PEERS.length);
    this.nodes.at(-1).backlog.unpipe(node.stdin);
    await stopChain([node]);
  }

  /** Corrupts a sealed copy on n3, and returns the path of its log. */
  corrupt() {
    const path = this.log('n3', CORRUPT);
    fs.writeFileSync(path, fs.readFileSync(path).fill(0xff, 300, 304));
    return path;
  }

  /** Replaces the copy that was set aside. Like the server, it leaves an existing copy alone. */
  refetch() {
    const { volumes } = this.cluster;
    if (fs.existsSync(join(volumes, 'n3/log', CORRUPT))) return;
    must('cp', ['-a', join(volumes, 'n1/log', CORRUPT), join(volumes, 'n3/log')]);
  }

  /** Gives n3 the records that it lacked before the producer began. */
  backfill() {
    this.refetch();
    for (const [segment, bytes] of this.originalLogs)
      fs.writeFileSync(this.log('n3', segment), bytes);
  }

  /** Stops the nodes once they have stored every record. */
  async end() {
    clearInterval(this.producer);
    await stopChain(this.nodes.splice(0));
  }

  /** Ends the outage. Asserts that every node has every record, and that the peers only appended. */
  async assertNothingLost() {
    assert.ok(!this.nodes.some(hasExited));
    await this.end();
    for (const host of HOSTS)
      assert.deepEqual(fs.readFileSync(this.log(host, ACTIVE.segment)), this.acknowledged());
    for (const segment of [CORRUPT, ...Object.keys(OVERRUNS)])
      assert.deepEqual(
        fs.readFileSync(this.log('n3', segment)),
        fs.readFileSync(this.log('n1', segment)),
      );
    const { length } = this.originalLogs.get(ACTIVE.segment);
    for (const host of PEERS) fs.truncateSync(this.log(host, ACTIVE.segment), length);
    assert.deepEqual(this.snapshot(PEERS), this.originalPeers);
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
  // The blank tail on the running n2 is no remaining work.
  const settled = await outage.paste(0, printed('settle', page));
  assert.match(await outage.paste(1, printed('diagnose', settled)), /^malachi@n3 can start\./);
  for (const [segment, size] of Object.entries(OVERRUNS))
    assert.equal(fs.statSync(outage.log('n3', segment)).size, size);
}

async function setAsideAndUndo(outage, line) {
  const path = outage.corrupt();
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

    test('leaves the peers unchanged, except for their own appends', () =>
      outage.assertNothingLost());
  });
}

/** Asserts that the advice stops n3 alone, and returns the printed command that follows the stop. */
async function adviceToStop(outage, line, headline) {
  const output = await outage.paste(1, `${line} --json`);
  const { steps, next } = JSON.parse(output);
  assert.deepEqual(
    steps.map(({ kind }) => kind),
    ['stop', 'diagnose'],
    output,
  );
  assert.deepEqual(steps[0].nodes, ['malachi@n3']);
  const page = await outage.paste(1, line);
  assert.match(page, headline);
  assert.doesNotMatch(page, /stop\s+all/i);
  assert.equal(printed('diagnose', page), next[0].command);
  return next[0].command;
}

/** Follows the advice for n3's corrupt copy and overruns, and returns the printed final check. */
async function setAsideAndSettle(outage, line) {
  const { next } = await outage.diagnose(1, line, 'set_aside');
  assert.equal(next[0].data_loss, false);
  const settled = await outage.paste(0, next[0].command);
  const page = await outage.paste(1, printed('diagnose', settled));
  assert.match(page, /^malachi@n3 can start\./);
  const check = printed('diagnose', page);
  assert.match(check, / --running\b/);
  return check;
}

async function startAndCheck(outage, check) {
  outage.produce();
  await outage.start('n3');
  const { running, steps } = await outage.diagnose(0, check);
  assert.deepEqual([running, steps], [HOSTS.map(nodeOf), []]);
}

/** Declares tests in which n3 already runs with its faults. See `describeRejoin`. */
export function describeRestart(cluster, { locate }) {
  const outage = new Outage(cluster, locate);
  const line = 'malachi diagnose --cluster cluster.json';
  let afterStop;
  let check;

  describe('a faulty node has restarted by itself', () => {
    before(async () => {
      await outage.begin();
      outage.backfill();
      await outage.start('n3');
    });
    after(() => outage.end());

    test('advises no wait for a trim while its Raft log is behind', () =>
      adviceToStop(outage, line, /^Stop only malachi@n3\./));

    test('stops only that node for a corrupt copy, with any option', async () => {
      outage.corrupt();
      for (const option of [' --running', ' --plan-out restart.json', ''])
        afterStop = await adviceToStop(outage, line + option, /^Stop only malachi@n3\./);
      assert.ok(!fs.existsSync(join(cluster.home, 'restart.json')));
    });

    test('clears the stopped node once its copies are set aside and settled', async () => {
      // Without lag, only the stop itself can fail the final check.
      await outage.idle();
      await outage.stopReturningNode();
      check = await setAsideAndSettle(outage, afterStop);
    });

    test('fails the final check while the node is down, even with intact copies', async () => {
      outage.refetch();
      await outage.diagnose(0, line, 'start');
      const diagnosis = await outage.diagnose(1, check, 'start');
      assert.deepEqual(diagnosis.running, PEERS.map(nodeOf));
      assert.deepEqual(stepOf('start', diagnosis).nodes, ['malachi@n3']);
      assert.match(await outage.paste(1, check), /^malachi@n3 is down, and can start\./);
    });

    test('passes the final check once the node has started', () => startAndCheck(outage, check));

    test('keeps every record, and leaves the peers unchanged', () => outage.assertNothingLost());
  });
}

/** Asserts that the advice clears no node, and returns the printed command with `--sudo`. */
async function adviceToUseSudo(outage, line, unobserved) {
  const diagnosis = await outage.diagnose(1, line);
  assert.deepEqual(diagnosis.unobserved_nodes, unobserved.map(nodeOf));
  const page = await outage.paste(1, line);
  assert.match(page, /^Do not start or stop a node yet: it is not known which nodes run\./);
  assert.doesNotMatch(page, /can\s+start/);
  assert.equal(stepOf('start', diagnosis), undefined);
  const [command] = page.match(/(?<=^ +)malachi .*/m);
  assert.equal(command, `${line} --sudo`, page);
  assert.equal(command, diagnosis.next[0].command);
  return command;
}

/**
 * Declares tests with a login that is neither root nor the node's user. See `describeRejoin`.
 *
 * @param transport `targets(hosts)` returns targets that use this login on `hosts`, and the node's
 *   user elsewhere.
 */
export function describeUnobserved(cluster, { locate, targets }) {
  const outage = new Outage(cluster, locate);
  const lineFor = (hosts) => `malachi diagnose ${targets(hosts)}`;
  let check;

  describe('the login cannot see which nodes run', () => {
    before(async () => {
      // A blank tail on a node that is not seen running would decide the exit code.
      await outage.begin({ hasBlankTail: false });
      outage.corrupt();
      // A growing copy would show that its node runs.
      await outage.idle();
    });
    after(() => outage.end());

    test('needs --sudo for a verdict if it sees only the stopped node', async () => {
      await outage.diagnose(1, await adviceToUseSudo(outage, lineFor(PEERS), PEERS), 'set_aside');
    });

    test('puts --sudo first among the steps if it sees no node', async () => {
      const { steps } = await outage.diagnose(1, lineFor(HOSTS));
      assert.equal(steps.flatMap(({ commands }) => commands)[0], `${lineFor(HOSTS)} --sudo`);
    });

    test('needs --sudo if it sees no node, and keeps it up to the final check', async () => {
      const withSudo = await adviceToUseSudo(outage, lineFor(HOSTS), HOSTS);
      check = await setAsideAndSettle(outage, withSudo);
      assert.match(check, / --sudo\b/);
    });

    test('passes the final check once the node has started', () => {
      outage.backfill();
      return startAndCheck(outage, check);
    });

    test('exits 1 for intact copies only if a node is seen stopped', async () => {
      await outage.idle();
      await outage.stopReturningNode();
      await outage.diagnose(0, await adviceToUseSudo(outage, lineFor(PEERS), PEERS), 'start');
      const diagnosis = await outage.diagnose(0, lineFor(HOSTS));
      assert.deepEqual(diagnosis.unobserved_nodes, HOSTS.map(nodeOf));
      const page = await outage.paste(0, lineFor(HOSTS));
      assert.equal(printed('diagnose', page), `${lineFor(HOSTS)} --sudo`);
    });

    test('keeps every record, and leaves the peers unchanged', () => outage.assertNothingLost());
  });
}
