import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { metadataPath } from '../helpers/clusters/cluster.js';

test('parses every segment of the golden cluster', () => {
  const text = readFileSync(metadataPath, 'utf8');
  const { segments, foreign, nodes } = readSnapshot([{ name: 'metadata.json', text }]);
  expect(segments.filter(({ state }) => state === 'active')).toHaveLength(5);
  expect(segments).toHaveLength(41);
  expect(foreign).toEqual([]);
  expect([...nodes].sort()).toEqual(['malachi@n1', 'malachi@n2', 'malachi@n3']);
});
