import assert from 'node:assert/strict';
import { readdirSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Bed, HOSTS } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());

test('repairs a cluster in a single run, one host at a time, with a shared work directory', async () => {
  bed.reset(null, { shared: true });
  assert.equal(bed.compare().status, 1);
  const broken = bed.hash();
  const check = await bed.play('repair', ['--check', '--diff']);
  assert.equal(check.status, 0, check.text);
  assert.match(
    check.text,
    /malachi salvage \S+n2\/data\/bills-r0-s0 --from-offset 4 --to-offset 4/,
  );
  assert.match(check.text, /bills-r0-s2\/malachi@n4 +would truncate +50 +65 +3 +7,112/);
  assert.equal(bed.hash(), broken, 'a check changes nothing');

  // Both hosts export and receive records.
  const ssh = bed.startSshd();
  bed.writeInventory({ n1: ssh, n2: ssh });
  const run = await bed.play('repair');
  assert.equal(run.status, 0, run.text);
  const { status, answer } = bed.compare();
  assert.equal(status, 0, JSON.stringify(answer.summary));
  assert.deepEqual(
    bed.nodeLog.map(([host]) => host).sort(),
    HOSTS.flatMap((host) => [host, host]),
  );
  assert.equal(bed.mostReplicasDown, 1);
  assert.deepEqual(bed.leftovers, []);

  bed.writeInventory();
  const whole = bed.hash();
  const again = await bed.play('repair');
  assert.deepEqual([again.status, again.changed], [0, 0], again.text);
  assert.equal(bed.hash(), whole, 'the second run changes nothing');
});

test('restarts and reports a host whose repair fails, then continues with the others', async () => {
  bed.reset();
  const work = join(bed.home, 'n1/work');
  bed.whenStopped('n1', `mkdir -p ${work} && touch ${work}/quarantine`);
  const check = await bed.play('repair', ['--check']);
  for (const host of HOSTS) {
    assert.match(
      check.text,
      new RegExp(`\\[${host}\\] => .*\n.*node would be stopped to repair copies of bills-`),
    );
  }
  const run = await bed.play('repair');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /Failed: n1: [^"]*quarantine[^"]*\. Segments whose copies differ/);
  const bad = bed.compare().answer.segments.filter(({ verdict }) => verdict !== 'identical');
  assert.deepEqual([...new Set(bad.flatMap(({ nodes }) => nodes))], ['malachi@n1'], run.text);
  assert.deepEqual(
    bed.nodeLog.map(([host]) => host).sort(),
    HOSTS.flatMap((host) => [host, host]),
  );
  const left = readdirSync(bed.home).filter((name) => name.startsWith('malachi-'));
  assert.deepEqual([left, bed.leftovers], [[], []]);
});

test('check mode reports a host that can be repaired without donors', async () => {
  bed.reset('n4');
  truncateSync(join(bed.home, 'n2/data/bills-r0-s3/00000000000000000065.idx'), 11);
  const check = await bed.play('repair', ['--check']);
  assert.equal(check.status, 0, check.text);
  assert.match(check.text, /\[n2\] => .*\n.*would be stopped to repair copies of bills-r0-s3\./);
});

test('reports an unreachable host and still compares the others', async () => {
  bed.reset('n4');
  bed.writeInventory({ n2: { ansible_port: 1, ansible_connection: 'ssh' } });
  writeFileSync(join(bed.home, 'n1/data/bills-r0-s4/00000000000000000075.log.1.gz'), 'records');
  const run = await bed.play('inventory');
  assert.notEqual(run.status, 0);
  assert.match(run.text, /did not respond: n2\./);
  assert.match(run.text, /bills-r0-s2: lagging/);
  assert.match(run.text, /log\.1\.gz: no node reads this file/);
});
