import { expect, test } from 'vitest';
import { hostTarget, likelyRoot } from '../../../src/policy/volumes/other-volumes.js';

test.each([
  ['/var/lib/malachi/log', '/var/lib/malachi/log'],
  ['/mnt/n1/log', '/mnt/n2/log'],
  ['/claims/data-n1/log', '/claims/data-n2/log'],
  ['/mnt/malachi@n1.example', '/mnt/malachi@n2.example'],
])('guesses from %s that the next node uses %s', (root, guess) => {
  expect(likelyRoot('malachi@n2.example', { node: 'malachi@n1.example', root })).toBe(guess);
});

test.each([
  ['malachi@n2', '/v/log', '', 'n2:/v'],
  ['malachi@n2', '/logs', 'n1', 'n2:/logs'],
  ['malachi@n2', '/v/log', 'ops@corp@n1', 'ops@corp@n2:/v'],
  ['malachi@n2', '/v/log', 'fd00::1', 'n2:/v'],
  ['malachi@n2', '/v/log', 'ssh://ops@n1:2222', 'ssh://ops@n2:2222:/v'],
  ['n2', '/v/log', '', null],
])('names %s at %s, beside "%s", as %s', (node, root, destination, target) => {
  expect(hostTarget({ node, root }, destination)).toBe(target);
});
