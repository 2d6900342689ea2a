import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

/** Of its ten records, each as long as the others, the length stands here. */
const LENGTH_AT = 2;

let bed;
before(() => {
  bed = new Bed();
  bed.reset('n4');
  // While the nodes run, the same record of the active segment rots everywhere. A restart discards all that is behind it.
  for (const host of ['n1', 'n3', 'n4']) {
    const log = join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');
    const bytes = readFileSync(log);
    bytes[bytes.length * 0.3 + LENGTH_AT] ^= 0x40;
    writeFileSync(log, bytes);
  }
  bed.writeInventory({
    // It gives records to n4.
    n2: { ansible_become: true, ansible_become_method: 'su' },
    n4: { malachi_max_mend: 0 },
  });
});
after(() => bed.close());

test('no node is stopped whose restart would lose records, or that lacks more than it may', async () => {
  const before = bed.compare().answer;
  const run = await bed.play('repair');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /bills-r0-s4\S+: 6 whole records stand behind the damage/);
  assert.match(run.text, /1 copies are to be mended. Is the right volume mounted/);
  assert.match(run.text, /Whole in no copy that was looked at: offset 78 of bills-r0-s4\./);
  assert.deepEqual(bed.nodeLog, []);
  assert.deepEqual(bed.compare().answer, before);
});

test('settling, which looks at sizes, looks at what a restart would do before it stops a node', async () => {
  const run = await bed.play('settle');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /bills-r0-s4\S+: 6 whole records stand behind the damage/);
  assert.deepEqual(bed.nodeLog, []);
});

test('nor is one stopped whose restart would discard a last record that may have rotted', async () => {
  bed.reset('n4');
  for (const host of ['n1', 'n3', 'n4']) {
    const log = join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');
    const bytes = readFileSync(log);
    bytes[bytes.length * 0.95] ^= 1;
    writeFileSync(log, bytes);
  }
  const run = await bed.play('settle');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /discards the last record of \S+bills-r0-s4\S+, which may have rotted/);
  assert.deepEqual(bed.nodeLog, []);
});
