import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Bed, HOSTS } from './bed.mjs';

/** Position of the length field in a frame. The segment has ten frames of equal size. */
const LENGTH_AT = 2;
const RAFT_STATE = new URL(
  '../../../fixtures/golden-control/killed/n1/ra/n1@127.0.0.1',
  import.meta.url,
);

let bed;
before(() => {
  bed = new Bed();
  bed.reset('n4');
  // Corrupt the same active record on every running node. A restart would discard all later
  // records.
  for (const host of ['n1', 'n3', 'n4']) {
    const log = join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');
    const bytes = readFileSync(log);
    bytes[bytes.length * 0.3 + LENGTH_AT] ^= 0x40;
    writeFileSync(log, bytes);
  }
  bed.writeInventory({
    // n2 exports records to n4.
    n2: { ansible_become: true, ansible_become_method: 'su' },
    n4: { malachi_max_mend: 0 },
  });
});
after(() => bed.close());

test('does not stop a node that would lose records or exceeds the repair limit', async () => {
  const before = bed.compare().answer;
  const run = await bed.play('repair');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /bills-r0-s4\S+: 6 intact records follow the corruption/);
  assert.match(
    run.text,
    /1 copies need repair, which exceeds the limit\. Check that the correct volume/,
  );
  assert.match(run.text, /Not intact on any replica checked: offset 78 of bills-r0-s4\./);
  assert.deepEqual(bed.nodeLog, []);
  assert.deepEqual(bed.compare().answer, before);
});

test('settle previews startup recovery before stopping a node', async () => {
  const run = await bed.play('settle');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /bills-r0-s4\S+: 6 intact records follow the corruption/);
  assert.deepEqual(bed.nodeLog, []);
});

test('does not stop a node whose restart would discard a possibly corrupt last record', async () => {
  bed.reset('n4');
  for (const host of ['n1', 'n3', 'n4']) {
    const log = join(bed.home, host, 'data/bills-r0-s4/00000000000000000075.log');
    const bytes = readFileSync(log);
    bytes[bytes.length * 0.95] ^= 1;
    writeFileSync(log, bytes);
  }
  const run = await bed.play('settle');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /bills-r0-s4\S+: the last frame is full length/);
  assert.deepEqual(bed.nodeLog, []);
});

test('does not stop a node that could not start again from its Raft state', async () => {
  bed.reset('n4');
  for (const host of HOSTS) {
    const directory = join(bed.home, host, 'ra', `malachi@${host}`);
    cpSync(RAFT_STATE, directory, { recursive: true });
    rmSync(join(directory, 'names.dets'));
  }
  const run = await bed.play('repair');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /The Raft state is damaged: \S+names\.dets: the file is missing/);
  assert.deepEqual(bed.nodeLog, []);
});

const FULL = { skip: process.env.TEST_FULL !== '1' && 'needs TEST_FULL=1' };

/** Gives only this host faults, puts its volume on NFS, and expects that the playbook leaves it running. */
async function refuseOnNfs(playbook, host) {
  bed.reset(host);
  const preload = fileURLToPath(new URL('on-nfs.cjs', import.meta.url));
  const program = ['env', `NODE_OPTIONS=--require "${preload}"`, bed.program];
  bed.writeInventory({ [host]: { malachi_program: program } });
  const run = await bed.play(playbook);
  assert.match(run.text, /Failed: n\d: not stopped [^"]*shared file system[^"]*DATA LOSS/);
  assert.deepEqual(bed.nodeLog, []);
}

test('does not stop a node on a shared file system without malachi_assume_stopped', async () => {
  await refuseOnNfs('settle', 'n4');
  const run = await bed.play('repair', ['-e', 'malachi_assume_stopped=true']);
  assert.equal(run.status, 0, run.text);
  assert.equal(bed.compare().status, 0);
});

test('does not stop a node on a shared file system for a repair either', FULL, async () => {
  await refuseOnNfs('repair', 'n3');
});
