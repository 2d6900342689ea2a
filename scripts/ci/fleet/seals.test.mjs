import assert from 'node:assert/strict';
import { execSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());

const FULL = { skip: process.env.TEST_FULL !== '1' && 'needs TEST_FULL=1' };
const CONFIRM = '{malachi_trust_metadata: [bills-r0-s2]}';
const REFUSAL =
  /majority of the replicas of bills-r0-s2 [^"]*back up [^"]*DATA LOSS: [^"]* -e '\{malachi_trust_metadata: \[bills-r0-s2\]\}'"/;

const copyOf = (host) => join(bed.home, host, 'data/bills-r0-s2');
const logOf = (host) => join(copyOf(host), '00000000000000000050.log');
const majorityLogs = () => ['n3', 'n4'].map((host) => readFileSync(logOf(host)));
const events = () => bed.nodeLog.map((event) => event.join(' '));

/** Gives n3 and n4 three records beyond the seal of bills-r0-s2. The third replica is n1. */
function exceedSeal() {
  bed.reset('n4');
  rmSync(copyOf('n3'), { recursive: true });
  cpSync(copyOf('n4'), copyOf('n3'), { recursive: true });
}

function interruptRunOn(host) {
  const directory = join(bed.work(host), `run-malachi@${host}`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'stopped'), '');
  bed.node('stop', host);
}

/** Runs the export that the report prints for a host, and returns the number of records. */
function exportedRecords({ text }, host, expectedStatus = 0) {
  const [, command] = text.match(new RegExp(`On the host of malachi@${host}: (malachi [^"]*)"`));
  const out = join(bed.home, 'bills-r0-s2.ndjson');
  rmSync(out, { force: true });
  assert.equal(spawnSync(`./${command}`, { cwd: bed.home, shell: true }).status, expectedStatus);
  return readFileSync(out, 'utf8').trimEnd().split('\n').length;
}

test('settle restarts no replica of an exceeded seal until the seal is confirmed', async () => {
  exceedSeal();
  // Both followers of another segment have blank tails. n2 is no replica of the exceeded segment.
  for (const host of ['n1', 'n2'])
    truncateSync(join(bed.home, host, 'data/bills-r0-s3/00000000000000000065.log'), 8192);
  const logs = majorityLogs();

  const refused = await bed.play('settle');
  assert.notEqual(refused.status, 0);
  assert.match(refused.text, REFUSAL);
  assert.match(refused.text, /Failed: n1: not restarted because it is a replica of bills-r0-s2\./);
  assert.deepEqual(events(), ['n2 stop', 'n2 start']);
  assert.deepEqual(majorityLogs(), logs);

  const run = await bed.play('settle', ['-e', CONFIRM]);
  assert.equal(run.status, 0, run.text);
  assert.deepEqual([exportedRecords(run, 'n3'), exportedRecords(run, 'n4')], [3, 3]);
  assert.deepEqual(majorityLogs(), [readFileSync(logOf('n1')), readFileSync(logOf('n1'))]);
});

test('repair neither rewrites an exceeded seal nor resumes its replica until it is confirmed', async () => {
  exceedSeal();
  const bytes = readFileSync(logOf('n4'));
  writeFileSync(logOf('n4'), bytes.with(40, bytes[40] ^ 1));
  interruptRunOn('n3');
  const logs = majorityLogs();

  const refused = await bed.play('repair');
  assert.notEqual(refused.status, 0);
  assert.match(refused.text, REFUSAL);
  assert.match(refused.text, /Nodes that are down now: n3\./);
  assert.deepEqual([events(), majorityLogs()], [['n3 stop'], logs]);

  const run = await bed.play('repair', ['-e', CONFIRM]);
  assert.equal(run.status, 0, run.text);
  assert.deepEqual(events(), ['n3 stop', 'n3 start', 'n4 stop', 'n4 start']);
  // The export reports the corrupt record in the backup of n4.
  assert.deepEqual([exportedRecords(run, 'n3'), exportedRecords(run, 'n4', 1)], [3, 3]);
  assert.equal(bed.compare().status, 0);
});

test('repair rewrites a corrupt copy whose overrun is on no other replica', async () => {
  bed.reset('n4');
  const bytes = readFileSync(logOf('n4'));
  writeFileSync(logOf('n4'), bytes.with(40, bytes[40] ^ 1));

  const run = await bed.play('repair');
  assert.equal(run.status, 0, run.text);
  assert.deepEqual(readFileSync(logOf('n4')), readFileSync(logOf('n1')));
});

test('check mode predicts the refusal, also if the third replica does not respond', async () => {
  exceedSeal();
  bed.writeInventory({ n1: { ansible_port: 1, ansible_connection: 'ssh' } });
  const check = await bed.play('settle', ['--check']);
  assert.notEqual(check.status, 0);
  assert.match(check.text, REFUSAL);
});

test('keeps a node stopped if its confirmed records could not be backed up', FULL, async () => {
  exceedSeal();
  interruptRunOn('n3');
  writeFileSync(join(bed.work('n3'), 'quarantine'), '');
  const logs = majorityLogs();
  const run = await bed.play('settle', ['-e', CONFIRM]);
  assert.match(run.text, /could truncate bills-r0-s2 without a backup[^"]*down now: n3\./);
  assert.deepEqual([events(), majorityLogs()], [['n3 stop'], logs]);
});

test('repair protects a majority whose copies are smaller than the seal', FULL, async () => {
  exceedSeal();
  // Only the records from offset 60 remain, as if an earlier file had been lost.
  const tail = join(bed.home, 'tail.log');
  execSync(`${bed.program} salvage ${copyOf('n4')} --from-offset 60 --out ${tail}`);
  for (const host of ['n3', 'n4']) {
    rmSync(copyOf(host), { recursive: true });
    cpSync(tail, join(copyOf(host), '00000000000000000060.log'));
  }
  const run = await bed.play('repair');
  assert.match(run.text, REFUSAL);
  assert.deepEqual(events(), []);
});
