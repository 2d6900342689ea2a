import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { RefusedError } from '../../../src/errors.js';
import { frames } from '../../helpers/clusters/copies.js';
import { SEGMENT, rotIn, writeCopy } from '../../helpers/clusters/repair-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { assessCluster } from '../../helpers/operations/repairing.js';

it('plans nothing for a segment while one of its copies is written to', () => {
  const directory = tempDirectory();
  const [n1, n2] = [join(directory, 'n1'), join(directory, 'n2')];
  const running = join(writeCopy(n1, [{ from: 0, to: 9 }]), '00000000000000000000.log');
  writeCopy(n2, [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
  let reads = 0;
  const disk: Disk = {
    ...nodeDisk,
    read: (fd, target, position) => {
      if (reads++ === 0) appendFileSync(running, frames(9, 10));
      return nodeDisk.read(fd, target, position);
    },
  };
  const roots = new Map(Object.entries({ n1, n2 }));
  const cluster = { directory, segment: SEGMENT, start: 0n, truth: [], roots, donors: [] };
  const assess = (): unknown => assessCluster(cluster, null, null, disk);
  expect(assess).toThrow(RefusedError);
  expect(assess).not.toThrow();
});
