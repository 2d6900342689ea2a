import { expect, test } from 'vitest';
import { outlastsPurge } from '../../../src/policy/metadata/check-metadata.js';
import { probedFiles } from '../../helpers/clusters/probes.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const SEGMENT = 't-r0-s0';
const sealed = snapshotOf(topicJson('t', [sealedJson(0, { length: 3 })])).byName.get(SEGMENT);

test.each<[string, bigint | undefined, (bigint | null)[], boolean]>([
  ['the only copy passes the purge', 5n, [6n], true],
  ['it ends at the purge', 5n, [5n], false],
  ['its end is unknown', 5n, [null], false],
  ['two of three pass the purge', 3n, [4n, 4n, 3n], true],
  ['one of two passes the purge', 3n, [4n, 3n], false],
  ['the purge ends inside the segment', 2n, [6n], false],
  ['there is no purge', undefined, [6n], false],
])('a segment sealed at offset 3, if %s', (_, logicalStart, ends, expected) => {
  const entry = sealed && { ...sealed, ...(logicalStart !== undefined && { logicalStart }) };
  const files = probedFiles(ends.map((end) => (end === null ? {} : { end })));
  expect(outlastsPurge(entry, files.copiesOf(SEGMENT))).toBe(expected);
});
