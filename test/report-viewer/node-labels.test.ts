import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeLabels } from '../../src/report-viewer/data/node-labels.js';

const labelsOf = (names: readonly string[]): string[] =>
  nodeLabels(names.map((name) => ({ name })));

test.each([
  ['short names', 'malachi@n1 malachi@n2', 'malachi@n1 malachi@n2'],
  ['a single node', 'malachi@db.example.com', 'malachi@db.example.com'],
  ['different ends', 'malachi@malachi1 malachi@malachi2', 'malachi1 malachi2'],
  ['different middles', 'malachi@pod-0.prod.svc malachi@pod-1.prod.svc', 'pod-0 pod-1'],
  ['different starts', 'one@db.example.com two@db.example.com', 'one two'],
  ['addresses', 'malachi@10.0.0.11 malachi@10.0.1.11', '10.0.0.11 10.0.1.11'],
  ['two differences', 'malachi@a.db.eu.net malachi@b.db.us.net', 'a.db.eu b.db.us'],
  ['a node with another form', 'malachi@pod-0.svc malachi@pod-1.svc spare', 'pod-0 pod-1 spare'],
  [
    'labels that would be equal',
    'malachi@a.svc malachi@b.svc malachi@c.svc a',
    'malachi@a.svc malachi@b.svc malachi@c.svc a',
  ],
])('labels nodes: %s', (_, names, labels) => {
  expect(labelsOf(names.split(' '))).toEqual(labels.split(' '));
});

test('gives different nodes different labels, each a part of its name', async () => {
  const part = fc.constantFrom('malachi', 'cluster', 'a', 'b', '1', '@', '.');
  const name = fc.array(part, { minLength: 1 }).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(fc.uniqueArray(name), (names) => {
      const labels = labelsOf(names);
      expect(new Set(labels).size).toBe(names.length);
      expect(labels.filter((label, at) => !label || !names[at]?.includes(label))).toEqual([]);
    }),
  );
});
