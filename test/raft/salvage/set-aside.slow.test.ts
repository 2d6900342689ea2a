/* A topic that cannot be salvaged does not block the others. */
import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { followNext } from '../../helpers/advice/follow.js';
import { readTree } from '../../helpers/disk/tree.js';
import { pathsBelow, realVolumes } from '../../helpers/raft/real-volumes.js';
import { withVariants } from '../../helpers/selection.js';

const shell = new Console();
afterAll(() => shell.close());

const REMOTE_TARGETS = {
  'single-ra': 'n1:v/n1',
  'no-raft-split-merged': 'n1:v/n1 n2:v/n2 n3:v/n3',
};
const ROUTES = withVariants(Object.entries(REMOTE_TARGETS), ['local', 'remote']).map(
  ([[name, targets], place]) => [name, place === 'local' ? 'v' : targets] as const,
);

test.each(ROUTES)('sets aside the topics whose keys fit no history (%s, %s)', (name, targets) => {
  const { cwd, root } = realVolumes(name);
  const others = () => pathsBelow(root, /\/log\/orders-[^/]+$/);
  const before = others();
  // Range 1 never has more than half of the keys.
  for (const path of pathsBelow(root, /\/log\/orders-r0-s0$/))
    for (const topic of ['a', 'b'])
      cpSync(path, join(path, `../${topic}-r1-s0`), { recursive: true });
  const stuck = pathsBelow(root, /\/[ab]-r1-s0$/).map((path) => readTree(path));
  const journey = followNext(shell, cwd, `malachi diagnose ${targets}`, false);
  expect(journey).toMatchObject({ faults: [], deadEnd: null, acceptedLoss: true });
  expect(others()).toEqual(before);
  const kept = pathsBelow(root, /malachi-kept\/.*\/[ab]-r1-s0$/);
  expect(kept.map((path) => readTree(path))).toEqual(stuck);
  expect(shell.runAny(`malachi dump ${join(String(kept[0]), '../..')}`, cwd).status).toBe(0);
});

test('sets aside a topic whose commands survive in part', () => {
  const { cwd, root } = realVolumes('lagging-survivor');
  for (const path of pathsBelow(root, /\/log\/orders-r0-s0$/))
    cpSync(path, join(path, '../orders-r301-s0'), { recursive: true });
  const journey = followNext(shell, cwd, 'malachi diagnose v', false);
  expect(journey).toMatchObject({ faults: [], deadEnd: null });
  expect(pathsBelow(root, /malachi-kept\/.*-s0$/).map((path) => basename(path))).toContain(
    'orders-r301-s0',
  );
});
