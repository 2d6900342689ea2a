import assert from 'node:assert/strict';
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => {
  bed = new Bed();
  bed.reset();
});
after(() => bed.close());

const unsettled = 'bills-r0-s2';
const verdict = () =>
  bed.compare().answer.segments.find((one) => one.segment === unsettled).verdict;

test('reports an unreachable host and stops no node that shares a segment with it', async () => {
  bed.writeInventory({ n2: { ansible_port: 1, ansible_connection: 'ssh' } });
  const run = await bed.play('settle');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /did not respond: n2\./);
  assert.match(run.text, /another replica of their segments is down: n4\./);
  assert.deepEqual(bed.nodeLog, []);
  bed.writeInventory();
});

test('resumes a run of 0.11.0 and replans a stale plan once, leaving nothing for the next run', async () => {
  bed.leaveLegacyRun('n2');
  bed.node('stop', 'n2');
  const logOf = (host) => join(bed.home, host, 'data', unsettled, '00000000000000000050.log');
  // With this blank tail, only the records show that the overrun of n4 is on no majority.
  truncateSync(logOf('n1'), 8192);
  bed.whenStopped('n4', `truncate -s 16384 ${logOf('n4')}`);
  const run = await bed.play('settle');
  assert.equal(run.status, 0, run.text);
  assert.match(run.text, /replan-and-settle/);
  assert.equal(verdict(), 'identical');
  const restarted = bed.nodeLog.map(([host]) => host).join();
  assert.match(restarted, /^n2,n2,(n1,n1,n4,n4|n4,n4,n1,n1)$/);
  assert.deepEqual(bed.leftovers, []);

  const settled = bed.hash();
  const again = await bed.play('settle');
  assert.deepEqual([again.status, again.changed], [0, 0], again.text);
  assert.match(again.text, /bills-r0-s\d\/malachi@n\d: short/);
  assert.equal(bed.hash(), settled);
});
