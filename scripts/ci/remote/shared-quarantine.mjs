/** A real outage on hosts that have their volumes at one path, and share a quarantine. The tests run in order. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { HOSTS, snapshot } from './cluster.mjs';

const QUARANTINE = '--quarantine /var/lib/shared';

/** @param targetOf returns the `HOST:PATH` of a host's volume. */
export function describeSharedQuarantine(cluster, targetOf) {
  const targets = HOSTS.map(targetOf).join(' ');
  const undoIn = (output) => /restore .*? --apply/.exec(output)[0];
  const runsOf = (hosts) =>
    JSON.parse(cluster.run(0, `quarantine list ${hosts} ${QUARANTINE} --json`)).runs;
  let original;

  describe('with a shared quarantine', () => {
    before(() => {
      // n1 has three overruns. Three more copies on n1 and n3 lack records.
      cluster.installOutage('108-1');
      original = snapshot(cluster.volumes);
    });

    test('the undo of a settle changes only the host of its backups', () => {
      const undo = undoIn(cluster.run(1, `settle ${targets} ${QUARANTINE} --apply`));
      const settled = snapshot(cluster.volumes);
      assert.notDeepEqual(settled, original);
      const refusal = cluster.run(4, undo.replace(`${targetOf('n1')} `, ''));
      assert.match(refusal, /from the volume of malachi@n1, but \S+ belongs to malachi@n2/);
      assert.deepEqual(snapshot(cluster.volumes), settled);
      cluster.run(0, undo);
      assert.deepEqual(snapshot(cluster.volumes), original);
    });

    test('a plan repairs the outage, and its run is undone on each host', () => {
      cluster.run(1, `diagnose ${targets} --plan-out outage.json`);
      assert.match(cluster.run(0, `apply outage.json ${targets} ${QUARANTINE} --apply`), /Healthy/);
      const { id, entries } = runsOf(targets).at(-1);
      assert.equal(entries, 6);
      cluster.run(0, `restore ${targets} ${QUARANTINE} --run ${id} --apply`);
      assert.deepEqual(snapshot(cluster.volumes), original);
    });

    test('each host prunes its own backups', () => {
      const prune = (hosts) =>
        `quarantine prune ${hosts} ${QUARANTINE} --topic orders --topic bills --topic quiet --apply`;
      assert.match(cluster.run(4, prune(targetOf('n3'))), /Deleted 1 entry/);
      assert.match(cluster.run(0, prune(targets)), /Deleted 8 entries/);
      assert.deepEqual(fs.readdirSync(join(cluster.home, 'shared')), []);
    });
  });
}
