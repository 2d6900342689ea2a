import { expect, test } from 'vitest';
import {
  renderCommand,
  type CommandCall,
  type GivenOption,
} from '../../../src/policy/commands/command-call.js';
import {
  diagnoseCall,
  diagnosisAfterCall,
  planningAfterCall,
} from '../../../src/policy/commands/diagnose-call.js';
import {
  applyingCall,
  nextBatchCall,
  settleCall,
} from '../../../src/policy/commands/next-calls.js';

const line = (call: CommandCall | null) => call && renderCommand(call);

const options = [
  { flag: '--all' },
  { flag: '--node', value: 'a=/x' },
  { flag: '--metadata', value: 'm' },
  { flag: '--after', value: 'a' },
  { flag: '--partial' },
];

test('follow-up commands change only the necessary flags', () => {
  const call = { name: 'settle', options: [...options, { flag: '--dry-run' }] };
  expect(line(applyingCall(call))).toBe(
    'malachi settle --all --node a=/x --metadata m --after a --partial --apply',
  );
  expect(line(nextBatchCall({ name: 'settle', options }, 'b'))).toBe(
    'malachi settle --all --node a=/x --metadata m --partial --no-wrap --after b',
  );
});

test('settle reuses the planning inputs', () => {
  expect(line(settleCall({ name: 'plan-overrun', options }))).toBe(
    'malachi settle --node a=/x --metadata m --after a --partial',
  );
  const elsewhere = { flag: '--inventory', value: 'n2.json' };
  expect(settleCall({ name: 'plan-overrun', options: [...options, elsewhere] })).toBeNull();
});

const NODE = { flag: '--node', value: 'a=/x' };
const SNAPSHOT = { flag: '--metadata', value: 'm.json' };
const RAFT = { flag: '--metadata', value: '/ra', spelling: '--ra-dir' };
const SECOND_SOURCE = { flag: '--ra-dir', value: '/ra' };

test.each<[string, GivenOption[], string]>([
  ['the options of a batch', options, '--node a=/x --metadata m'],
  ['a stale snapshot', [NODE, { ...SNAPSHOT, snapshotFault: 'stale' }], '--node a=/x'],
  ['a snapshot of some topics', [NODE, { ...SNAPSHOT, snapshotFault: 'partial' }], '--node a=/x'],
  ['no Raft directory', [NODE, RAFT], '--node a=/x --ra-dir /ra'],
  [
    'no Raft directory beside a snapshot',
    [SNAPSHOT, SECOND_SOURCE],
    '--metadata m.json --ra-dir /ra',
  ],
  [
    'the Raft directory beside an inventory',
    [{ flag: '--inventory', value: 'i' }, SECOND_SOURCE],
    '--inventory i',
  ],
  [
    'no host option',
    [NODE, { flag: '--sudo' }, { flag: '--remote-program', value: 'm' }],
    '--node a=/x --sudo --remote-program m',
  ],
])('the diagnosis after a call drops %s', (_, given, kept) => {
  expect(line(diagnosisAfterCall({ name: 'settle', options: given }))).toBe(
    `malachi diagnose ${kept}`,
  );
});

test.each(['--rebuild-raft', '--salvage-raft'])(
  '%s drops --ra-dir, but keeps a snapshot',
  (flag) => {
    expect(line(diagnoseCall({ options: [NODE, RAFT, SECOND_SOURCE, SNAPSHOT] }, [{ flag }]))).toBe(
      `malachi diagnose --node a=/x --metadata m.json ${flag}`,
    );
  },
);

test('a diagnosis has its targets, the lost nodes and --backfill before its own options', () => {
  const cluster = { targets: ['v'], options: [], without: ['b'], backfill: true };
  expect(line(diagnoseCall(cluster, [{ flag: '--running' }]))).toBe(
    'malachi diagnose v --without b --backfill --running',
  );
});

test.each<[GivenOption[], string | null]>([
  [[NODE, { flag: '--plan', value: 'batch.json' }], 'plan.json'],
  [[NODE, { flag: '--plan', value: 'plan.json' }], 'repair-plan.json'],
  [[NODE, { flag: '--plan', value: './plan.json' }], 'repair-plan.json'],
  [[NODE, { flag: '--inventory', value: 'b.json' }], null],
  [[SNAPSHOT], null],
])('after a call with %j, the plan goes to %s', (given, path) => {
  expect(line(planningAfterCall({ name: 'settle', options: given }))).toBe(
    path && `malachi diagnose --node a=/x --plan-out ${path}`,
  );
});
