import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { Bed, HOSTS } from './bed.mjs';

let bed;
before(() => (bed = new Bed()));
after(() => bed.close());
beforeEach(() => bed.reset('n4'));

/** A lower bound on the number of Ansible events in a run. */
const EVENTS = 70;
/** The commands that run on n4, and the number of disk changes that each makes. */
const INSIDE = {
  repair: {
    changes: 17,
    options: (home) => ['--segment=bills-r0-s1', `--donor=${home}/n2/data/bills-r0-s1`],
  },
  settle: { changes: 20, options: () => ['--partial'] },
};

/** Selects the kill points. FLEET_KILLS=all tests every one. */
function chosen() {
  const range = (count) => Array.from({ length: count }, (_, at) => at + 1);
  if (process.env.FLEET_KILLS === 'all') {
    const inside = Object.entries(INSIDE).flatMap(([command, { changes }]) =>
      range(changes).map((change) => [{ command, change }]),
    );
    return [...range(EVENTS).map((event) => [{ event }]), ...inside];
  }
  // At this point the copy is already intact. Only the inventory shows the interrupted repair.
  const halfRepaired = { command: 'repair', change: 13 };
  return [[halfRepaired, { event: EVENTS / 2 }]];
}

async function kill({ event, command, change }) {
  if (command) {
    bed.killInside('n4', [command, ...INSIDE[command].options(bed.home)], change);
    return;
  }
  const { signal, text } = await bed.play('repair', [], { KILL_AT: String(event) });
  assert.equal(signal, 'SIGKILL', text);
}

for (const kills of chosen()) {
  test(`resumes a killed run: ${JSON.stringify(kills)}`, async () => {
    for (const one of kills) await kill(one);
    const next = await bed.play('repair');
    assert.equal(next.status, 0, next.text);
    assert.equal(bed.compare().status, 0);
    assert.ok(bed.mostReplicasDown <= 1);
    for (const host of HOSTS) bed.node('running', host);
    assert.deepEqual(bed.leftovers, [], 'nothing is left of the run');
    const files = readdirSync(join(bed.home, 'n4/data'), { recursive: true });
    const left = files.filter((name) => /ING$|\.malachi/.test(name));
    assert.deepEqual(left, []);
  });
}
