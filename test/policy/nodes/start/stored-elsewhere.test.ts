import { expect, test } from 'vitest';
import { storedElsewhere } from '../../../../src/policy/nodes/start/stored-elsewhere.js';

/** A path is `PLACE/NODE`, and `link` is another name for `own`. */
const directories = (paths: readonly string[]) =>
  paths.map((directory) => ({ node: directory.replace(/.*\//, ''), directory }));
const identify = (path: string): string => path.replace('link', 'own');

test.each([
  [['x/n1', 'x/n2'], [], ['x/n1', 'x/n2']],
  [['x/n3'], ['own/n1', 'own/n2'], ['x/n3']],
  [['own/n1', 'x/n3'], ['own/n1', 'own/n2'], ['x/n3']],
  [['link/n1', 'x/n3'], ['own/n1'], ['x/n3']],
  [['own/n1'], ['own/n1'], []],
  [['x/n1', 'x/n3'], ['own/n1', 'own/n2'], []],
])('of %j, nodes with %j boot from %j', (supplied, own, expected) => {
  const selected = storedElsewhere(directories(supplied), directories(own), identify);
  expect(selected).toEqual(directories(expected));
});
