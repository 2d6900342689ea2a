import assert from 'node:assert/strict';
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
  const log = join(bed.home, 'n4/data', unsettled, '00000000000000000050.log');
  bed.whenStopped('n4', `truncate -s 16384 ${log}`);
  const run = await bed.play('settle');
  assert.equal(run.status, 0, run.text);
  assert.match(run.text, /replan-and-settle/);
  assert.equal(verdict(), 'identical');
  assert.deepEqual(bed.nodeLog, [
    ['n2', 'stop'],
    ['n2', 'start'],
    ['n4', 'stop'],
    ['n4', 'start'],
  ]);
  assert.deepEqual(bed.leftovers, []);

  const settled = bed.hash();
  const again = await bed.play('settle');
  assert.deepEqual([again.status, again.changed], [0, 0], again.text);
  assert.match(again.text, /bills-r0-s\d\/malachi@n\d: short/);
  assert.equal(bed.hash(), settled);
});
