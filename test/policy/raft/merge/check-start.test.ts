import { expect, test } from 'vitest';
import { refuseForbiddenResult } from '../../../../src/policy/raft/merge/check-start.js';
import { raftNodes } from '../../../helpers/raft/node-states.js';

interface Result {
  readonly log?: string;
  readonly hasSegments?: boolean;
  readonly withoutMajority?: readonly string[];
  readonly findings?: readonly string[];
}

test.each<[string, Result, string]>([
  ['no entry and no segment', {}, 'nothing to rebuild'],
  ['a segment', { hasSegments: true }, 'would still forbid a start. Give'],
  ['an entry', { log: 'A' }, 'would still forbid a start. Give'],
  ['no majority', { log: 'A', withoutMajority: ['log'] }, 'current state for log. Give'],
  ['a finding', { log: 'A', withoutMajority: ['log'], findings: ['no ring'] }, ': no ring. Give'],
])('explains a forbidden result with %s', (_, result, text) => {
  const { log = '', hasSegments = false, withoutMajority = [], findings = [] } = result;
  const refusal = refuseForbiddenResult(
    {
      order: {
        kind: 'forbidden',
        unreadable: [],
        conflicts: [],
        withoutMajority,
        refusing: [],
        forgotten: [],
      },
      findings: findings.map((message) => ({ path: 'ra', message })),
    },
    {
      directories: raftNodes([[{ log, applied: 0 }]]),
      volumes: [{ node: 'n1', log: 'used', hasSegments }],
    },
  );
  expect(refusal.message).toContain(text);
});
