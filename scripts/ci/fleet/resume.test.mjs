import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());

const FULL = { skip: process.env.TEST_FULL !== '1' && 'needs TEST_FULL=1' };
const UNREACHABLE = { ansible_port: 1, ansible_connection: 'ssh' };
const NEVER_READY = { malachi_is_ready: 'false', malachi_ready_retries: 1 };
const events = () => bed.nodeLog.map((event) => event.join(' '));

async function finish(playbook, expected) {
  const run = await bed.play(playbook);
  assert.equal(run.status, 0, run.text);
  assert.deepEqual(events(), expected);
  assert.deepEqual(bed.leftovers, []);
}

// In every test, only n4 has faults.
for (const playbook of ['settle', 'repair']) {
  for (const shared of [true, false]) {
    const layout = shared ? 'a shared work directory' : 'a work directory on each host';
    const title = `${playbook} first starts the node that 0.11.0 left stopped, with ${layout}`;
    test(title, playbook === 'settle' && shared ? {} : FULL, async () => {
      bed.reset('n4', { shared });
      bed.leaveLegacyRun('n2');
      bed.node('stop', 'n2');
      // A readiness check may require that all peers are up.
      bed.writeInventory({ n1: { malachi_is_ready: `test -e ${bed.home}/n2/pid` } });
      await finish(playbook, ['n2 stop', 'n2 start', 'n4 stop', 'n4 start']);
    });
  }
}

test('stops no node while the one that 0.11.0 started is not ready', FULL, async () => {
  bed.reset('n4', { shared: true });
  bed.leaveLegacyRun('n2');
  bed.writeInventory({ n2: NEVER_READY });
  const run = await bed.play('settle');
  assert.match(run.text, /Nodes that are down now: n2\./);
  assert.deepEqual([events(), bed.leftovers], [[], ['run-malachi@n2']]);

  bed.writeInventory();
  await finish('settle', ['n2 stop', 'n2 start', 'n4 stop', 'n4 start']);
});

test('keeps the shared marker of 0.11.0 for a host that does not respond', FULL, async () => {
  bed.reset('n4', { shared: true });
  bed.leaveLegacyRun('n2');
  bed.node('stop', 'n2');
  bed.writeInventory({ n2: UNREACHABLE });
  const run = await bed.play('settle');
  assert.match(run.text, /did not respond: n2\./);
  assert.deepEqual([events(), bed.leftovers], [['n2 stop'], ['run']]);

  bed.writeInventory();
  await finish('settle', ['n2 stop', 'n2 start', 'n4 stop', 'n4 start']);
});

test('resumes several stopped nodes, and later only the one that failed', FULL, async () => {
  bed.reset('n4', { shared: true });
  bed.leaveLegacyRun('n2');
  for (const host of ['n1', 'n2']) bed.node('stop', host);
  const interrupted = bed.hash();
  const check = await bed.play('settle', ['--check']);
  assert.deepEqual([check.status, bed.hash()], [0, interrupted], check.text);

  bed.writeInventory({ n1: { malachi_start: 'false' } });
  const run = await bed.play('settle');
  assert.match(run.text, /Nodes that are down now: n1\./);
  assert.deepEqual(bed.leftovers, ['run-malachi@n1']);

  bed.writeInventory();
  await finish('settle', ['n1 stop', 'n2 stop', 'n2 start', 'n1 start', 'n4 stop', 'n4 start']);
});

test('does not stop a marked node while an operator has stopped its peer', FULL, async () => {
  bed.reset('n4');
  bed.leaveLegacyRun('n4');
  bed.leaveLegacyRun('n1', { marker: false });
  bed.node('stop', 'n1');
  const run = await bed.play('settle');
  assert.match(run.text, /another replica of their segments is down: n4\./);
  assert.deepEqual([events(), bed.leftovers], [['n1 stop'], []]);
});
