import { appendFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runnerOf } from '../../../src/library/cluster-options.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import { NODES, SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';

test('treats nodes as running when their copies grow, although no process is visible', async () => {
  const cluster = new SmallCluster();
  cluster.write('n2', 1, recordsOf(10, 18));
  const { running, steps } = await diagnose(
    nodeDisk,
    {
      nodes: NODES.map((node) => ({ node: `malachi@${node}`, root: join(cluster.cwd, node) })),
      metadata: [join(cluster.cwd, 'metadata.json')],
      ignoreFormat: false,
      onCompared: (_, healthy) => {
        for (const node of healthy ? [] : NODES) {
          appendFileSync(cluster.log(node, 1), recordsOf(node === 'n2' ? 18 : 20, 22));
          const later = new Date(Date.now() + 1000);
          utimesSync(cluster.log(node, 1), later, later);
        }
      },
    },
    runnerOf({}),
  );
  expect(running).toHaveLength(3);
  expect(steps).toEqual([]);
});
