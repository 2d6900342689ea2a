import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());

/** The active segment's log: ten records of equal size. The primary is n1. */
const logOf = (host) => join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');
const saveCopy = (host) =>
  cpSync(dirname(logOf(host)), `${dirname(logOf(host))}.bak`, { recursive: true });

test('keeps a primary stopped until its active copy is repaired, and stops no other node', async () => {
  bed.reset('n1', { shared: true });
  const whole = readFileSync(logOf('n1'));
  // Corrupt a length field. Startup recovery would treat the rest of the file as a torn tail.
  writeFileSync(logOf('n1'), whole.with(whole.length * 0.3 + 2, 0x40));
  // A needless backup changes no result.
  saveCopy('n1');
  const work = bed.work('n1');
  bed.whenStopped('n1', `touch ${work}/quarantine`);
  const failed = await bed.play('repair');
  assert.match(
    failed.text,
    /Failed: n1: [^"]*primary for bills-r0-s4 and its copy is not repaired/,
  );
  assert.deepEqual(bed.nodeLog, [['n1', 'stop']]);

  rmSync(join(work, 'quarantine'));
  const run = await bed.play('repair');
  assert.equal(run.status, 0, run.text);
  assert.deepEqual(bed.nodeLog, [
    ['n1', 'stop'],
    ['n1', 'start'],
  ]);
  assert.deepEqual(readFileSync(logOf('n1')), whole);
});

test('does not restart a primary that has fewer records than its followers', async () => {
  bed.reset('n1');
  truncateSync(logOf('n1'), statSync(logOf('n1')).size * 0.8);
  const run = await bed.play('repair');
  assert.match(
    run.text,
    /Failed: n1: [^"]*fewer records than a follower[^"]*out of sync: bills-r0-s4\./,
  );
  assert.deepEqual(bed.nodeLog, []);
});

test('reports records that are only in a saved copy, and does not restart its node', async () => {
  bed.reset('n4');
  saveCopy('n4');
  for (const host of ['n1', 'n3', 'n4'])
    truncateSync(logOf(host), statSync(logOf(host)).size * 0.8);
  const run = await bed.play('repair');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /Failed: n4: not restarted: \S+s4\.bak[^"]*explain EROTATED/);
  assert.deepEqual(bed.nodeLog, []);
});
