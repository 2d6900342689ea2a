import { expect, test } from 'vitest';
import { nodeDisk } from '../../../../src/disk/node-disk.js';
import { inspect } from '../../../../src/operations/inspect/inspect.js';
import { missingRecordsIn } from '../../../../src/policy/segment/findings/missing-records.js';
import { frames } from '../../../helpers/clusters/copies.js';
import { logName } from '../../../helpers/clusters/log-files.js';
import { manifest, sealedLog, writeCopy } from '../../../helpers/clusters/small-cluster.js';

const INTACT = sealedLog(0, frames(0, 3));
const WITHOUT_3_AND_4 = { ...INTACT, ...manifest(5) };

const lost = (from: bigint, count: bigint) => [{ from, count, bound: 'exact' } as const];

test.each([
  ['an intact file', INTACT, [], []],
  ['a bad index', { ...INTACT, [logName(0, '.idx')]: 'bad' }, [], []],
  ['a lost end', WITHOUT_3_AND_4, [], ['lost_end']],
  ['a lost end that is declared', WITHOUT_3_AND_4, lost(3n, 2n), []],
  ['a lost end of which the first offset is declared', WITHOUT_3_AND_4, lost(3n, 1n), ['lost_end']],
  ['a lost end of which the last offset is declared', WITHOUT_3_AND_4, lost(4n, 9n), ['lost_end']],
  ['a skipped offset', sealedLog(0, frames(0, 1), frames(2, 3)), [], ['out of sequence']],
])('selects the findings about missing records for %s', async (_, files, declared, terms) => {
  const inspection = await inspect(nodeDisk, [writeCopy(files)], { rules: 'older' });
  const found = inspection.files.map((file) => missingRecordsIn(file, declared));
  expect(found.map((findings) => findings.map(({ term }) => term))).toEqual([terms]);
});
