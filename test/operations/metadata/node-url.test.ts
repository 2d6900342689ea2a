import { expect, test } from 'vitest';
import { NodeUrl } from '../../../src/operations/metadata/node-url.js';

test.each([
  ['http://n1:4041', 'https://n1:4041'],
  ['http://[::1]:4041/malachi', 'https://[::1]:4041/malachi'],
  ['http://n1', 'https://n1:80'],
  ['http://n1:443', 'https://n1'],
  ['https://n1', 'https://n1'],
])('switches %s to %s', (given, switched) => {
  const url = new NodeUrl(given);
  url.switchToHttps();
  expect(url.base).toBe(switched);
});
