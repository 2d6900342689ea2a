import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { inventoryCopiesSteps } from '../../../src/engine/inventory/inventory-copies.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/model/digested-range.js';
import { malachi, parseAnswer } from '../../helpers/cli/cli.js';
import { makeDamagedCluster } from '../../helpers/clusters/damaged-cluster.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { recordAlone } from '../../helpers/clusters/recorded.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom } from '../../helpers/records/random.js';

test('copies that are read together are recorded as each alone', () => {
  const directory = tempDirectory();
  for (let seed = 1; seed <= 60; seed++) {
    const place = join(directory, `${seed}`);
    mkdirSync(place);
    const { roots, segment } = makeDamagedCluster(randomFrom(seed), place);
    const paths = [...roots.values()].map((root) => join(root, segment)).filter(existsSync);
    const [path] = paths;
    if (path === undefined) continue;
    // One more that is the same as the first, so that some are.
    const same = join(place, 'same', segment);
    cpSync(path, same, { recursive: true });
    const together = { paths: [...paths, same], rule: DEFAULT_RANGE_RULE };
    const copies = runToEnd(inventoryCopiesSteps(nodeDisk, together));
    expect(copies, `seed ${seed}`).toEqual(together.paths.map((one) => recordAlone(one)));
  }
});

test('an inventory of several nodes has of each what one of it alone has, in the same order', () => {
  const place = tempDirectory();
  const nodes = ['n1', 'n2', 'n3'].map((name) => `${name}=${join(place, name)}`);
  for (const [n, name] of ['n1', 'n2', 'n3'].entries()) {
    // The first is held, the second too small for it, the third another one on each node.
    for (const [segment, records] of [30_000, 5, 30_000 + n].entries()) {
      const path = join(place, name, `orders-r0-s${segment}`);
      writeLog(path, 0, framesOf(0, records));
    }
  }
  const inventory = (...given: string[]) => {
    const args = given.flatMap((node) => ['--node', node]);
    return parseAnswer<{ nodes: unknown[] }>(malachi(['inventory', '--records', ...args]).stdout)
      .nodes;
  };
  expect(inventory(...nodes)).toEqual(nodes.flatMap((node) => inventory(node)));
});
