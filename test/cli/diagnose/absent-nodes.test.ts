import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NODES, SmallCluster } from '../../helpers/cli/small-cluster.js';

test('a segment whose only node is lost leads to a new volume, and then to its loss', () => {
  const cluster = new SmallCluster();
  cluster.writeMetadata({ primary: 'malachi@n3', replica_set: ['malachi@n3'] });
  for (const node of NODES) cluster.write(node, 0, null);
  cluster.write('n3', 1, null);

  const survivors = ['--node malachi@n1=n1', '--node malachi@n2=n2'];
  expect(cluster.text('diagnose', [...survivors, '--without malachi@n3'])).toContain(
    'give a new, empty volume for the node instead of --without',
  );

  const withNewVolume = [...survivors, '--node malachi@n3=n3'];
  expect(cluster.text('diagnose --plan-out plan.json', withNewVolume)).toMatch(
    /--donor BACKUP .* --fill-lost t-r0-s0/,
  );
});

test('the inventory of an absent node can be added to a cluster file with ra_dirs', () => {
  const cluster = new SmallCluster();
  cluster.inventories();
  const file = { nodes: { 'malachi@n1': 'n1' }, metadata: 'metadata.json', ra_dirs: 'ra' };
  writeFileSync(join(cluster.cwd, 'c.json'), JSON.stringify(file));

  const inputs = '--node malachi@n1=n1 --inventory n2.json --inventory n3.json';
  expect(cluster.run([`malachi diagnose --cluster c.json ${inputs}`])).toMatch(/^Healthy/);
});
