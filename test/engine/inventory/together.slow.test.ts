import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { inventoryCopiesSteps } from '../../../src/engine/inventory/inventory-copies.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/segment/model/digested-range.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { makeDamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { inventoryOneCopy } from '../../helpers/clusters/inventory-copy.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom } from '../../helpers/records/random.js';

test('records the same data whether copies are read together or separately', () => {
  const directory = tempDirectory();
  for (let seed = 1; seed <= 60; seed++) {
    const place = join(directory, `${seed}`);
    mkdirSync(place);
    const { roots, segment } = makeDamagedCluster(randomFrom(seed), place);
    const paths = [...roots.values()].map((root) => join(root, segment)).filter(existsSync);
    const [path] = paths;
    if (path === undefined) continue;
    // Duplicate the first copy so that at least two are identical.
    const same = join(place, 'same', segment);
    cpSync(path, same, { recursive: true });
    const together = { paths: [...paths, same], rule: DEFAULT_RANGE_RULE };
    const copies = runToEnd(inventoryCopiesSteps(nodeDisk, together));
    expect(copies, `seed ${seed}`).toEqual(together.paths.map((one) => inventoryOneCopy(one)));
  }
});

test('a multi-node inventory matches the single-node inventories, in order', () => {
  const place = tempDirectory();
  const nodes = ['n1', 'n2', 'n3'].map((name) => `${name}=${join(place, name)}`);
  for (const [n, name] of ['n1', 'n2', 'n3'].entries()) {
    // The first segment is cached, the second is too small to cache, the third differs per node.
    for (const [segment, records] of [30_000, 5, 30_000 + n].entries()) {
      const path = join(place, name, `orders-r0-s${segment}`);
      writeLog(path, 0, framesOf(0, records));
    }
  }
  const inventory = (...given: string[]) => {
    const args = given.flatMap((node) => ['--node', node]);
    return parseResult<{ nodes: unknown[] }>(malachi(['inventory', '--records', ...args]).stdout)
      .nodes;
  };
  expect(inventory(...nodes)).toEqual(nodes.flatMap((node) => inventory(node)));
});
