import { expect, test } from 'vitest';
import { IS_FULL } from '../selection.js';
import { LIST_SEGMENTS, PAUSE, READ_RAFT, momentsOf } from './read-phases.js';

const LIST = 'list /v/n1/log';
const STAT = 'stat /v/n1/log';
const OPEN = 'open /v/n1/ra/1.wal';

test.each([
  ['both sides of the first access of a phase', [STAT, LIST, STAT, STAT], 'n1:2 n1:3'],
  ['nothing more while a phase continues', [LIST, STAT, LIST, STAT], 'n1:1 n1:2'],
  ['a phase that returns', [LIST, OPEN, STAT, STAT, LIST], 'n1:1 n1:2 n1:3 n1:5'],
  ['the phases of each host', [LIST, 'list /v/n2/log', STAT, STAT], 'n1:1 n2:1 n1:2'],
  ['the first and the last reading', [LIST, PAUSE, OPEN, PAUSE, LIST], 'n1:1 n1:3'],
])('selects %s, or every access in a full run', (_, trace, expected) => {
  const moments = momentsOf(trace, [LIST_SEGMENTS, ...READ_RAFT]);
  if (IS_FULL) expect(moments).toHaveLength(trace.filter((one) => one !== PAUSE).length);
  else expect(moments.map(({ host, nth }) => `${host}:${nth}`).join(' ')).toBe(expected);
});
