import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());

/** Of the active segment, which n1 leads: ten records of one length. */
const logOf = (host) => join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');

test('a primary whose active copy could not be mended stays down, until a run has mended it', async () => {
  bed.reset('n1');
  const whole = readFileSync(logOf('n1'));
  // A length that rots: a node that starts takes all behind it for a torn tail.
  writeFileSync(logOf('n1'), whole.with(whole.length * 0.3 + 2, 0x40));
  const work = join(bed.home, 'n1/work');
  bed.whenStopped('n1', `touch ${work}/quarantine`);
  const failed = await bed.play('repair');
  assert.match(
    failed.text,
    /Failed: n1: [^"]*would lead bills-r0-s4 with a copy that is not mended/,
  );
  assert.deepEqual(bed.nodeLog, [['n1', 'stop']]);

  rmSync(join(work, 'quarantine'));
  const run = await bed.play('repair');
  assert.equal(run.status, 0, run.text);
  assert.deepEqual(bed.nodeLog.at(-1), ['n1', 'start']);
  assert.deepEqual(readFileSync(logOf('n1')), whole);
});

test('a primary that holds less than its followers is not restarted', async () => {
  bed.reset('n1');
  truncateSync(logOf('n1'), statSync(logOf('n1')).size * 0.8);
  const run = await bed.play('repair');
  assert.match(run.text, /Failed: n1: [^"]*less than a follower[^"]*not level: bills-r0-s4;/);
  assert.deepEqual(bed.nodeLog, []);
});
