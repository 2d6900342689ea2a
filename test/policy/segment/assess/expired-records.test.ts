import { expect, test } from 'vitest';
import { runCooperatively } from '../../../../src/engine/runtime/event-loop.js';
import { withTailsInQuestion } from '../../../../src/policy/segment/assess/expired-records.js';
import { chooseVersions } from '../../../../src/policy/segment/model/choice.js';
import { evidenceOf } from '../../../helpers/records/lettered-copies.js';

const ON_REPLICA = '???eee LLLeee LLL';
const ON_DONOR = '???eee LLL LLL LLLeee';

// n0 is the leftover, and every tail starts at offset 3.
test.each([
  ['nothing is preferred', ON_REPLICA, null, [3n, 4n, 5n]],
  ['its replica is preferred', ON_REPLICA, 'n1', []],
  ['a replica without it is preferred', ON_REPLICA, 'n2', [3n, 4n, 5n]],
  ['the leftover is preferred', ON_REPLICA, 'n0', [3n, 4n, 5n]],
  ['only a donor has it, and nothing is preferred', ON_DONOR, null, [3n, 4n, 5n]],
  ['only a donor has it, and a replica is preferred', ON_DONOR, 'n1', []],
])('the offsets of a tail that need a decision if %s', async (_, copies, prefer, expected) => {
  const evidence = evidenceOf(copies);
  const sources = evidence.outline.sources.map((source, at) => ({
    ...source,
    ...(at === 0 && { isLeftover: true as const }),
    ...(copies.split(' ')[at]?.endsWith('eee') && { doubtfulFrom: 3n }),
  }));
  const outline = { ...evidence.outline, sources };
  const spans = chooseVersions(await runCooperatively(evidence.versions()), outline, prefer, false);

  const conflicts = withTailsInQuestion(spans, outline, prefer).filter(
    ({ kind }) => kind === 'conflict',
  );

  expect(conflicts.map(({ first }) => first)).toEqual(expected);
});
