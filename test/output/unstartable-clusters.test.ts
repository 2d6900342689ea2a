/* The diagnosis of clusters that have nothing to repair, but are not simply healthy. */
import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { overlay } from '../../src/disk/overlay.js';
import { renderDiagnosis } from '../../src/output/diagnosis/diagnosis-page.js';
import { nodeOf, raftFilesOf } from '../helpers/gate/metadata.js';
import { HOSTS, Site } from '../helpers/gate/site.js';
import { ServingCluster } from '../helpers/operations/serving-cluster.js';
import { noop, numbered } from '../helpers/raft/encoder.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 80 };

test('does not call full volumes healthy, or advise a start that would fail', async () => {
  const cluster = new ServingCluster();
  cluster.running = [];
  cluster.disk = overlay(cluster.disk, { freeBytes: () => 0 });

  const diagnosis = await cluster.diagnose('log directories');
  const text = renderDiagnosis(diagnosis, { copies: false }, style).replace(/\s+/g, ' ');
  expect(diagnosis.summary.isHealthy).toBe(false);
  expect(text).toMatch(/^No corruption in 3 segments, but 3 volumes are full\. /);
  expect(text).toMatch(/ 1\. Free space or inodes .* diagnose again before starting any node/);
  expect(text).not.toContain('together');
});

test('says that a new cluster has no segments, before it doubts the mounts', () => {
  const site = new Site();
  for (const host of HOSTS) {
    const commands = numbered([noop(12)]);
    for (const [name, bytes] of raftFilesOf(host, HOSTS, commands))
      site.write(`${site.raDir(host)}/${nodeOf(host)}/${name}`, bytes);
  }

  const { status, stdout } = site.run('diagnose v');
  expect(status).toBe(1);
  expect(stdout.replace(/\s+/g, ' ')).toMatch(
    /^No segment copies were found, so nothing was checked\. A new cluster without records looks like this, .* check the paths and the mounts/,
  );
});
