import { expect, test } from 'vitest';
import type { Output } from '../../drill/advice/decide.ts';
import { Operator } from '../../drill/advice/follow.ts';

const DIAGNOSE = 'malachi diagnose v --json';
const HEALTHY = { steps: [], next: [], summary: { is_healthy: true } };

const offer = (command: string, isLossy = false) => [{ command, data_loss: isLossy, reason: 'R' }];
const step = (kind: string, rest: object = {}) => ({
  kind,
  what: 'W',
  commands: [],
  nodes: ['a'],
  ...rest,
});

/** Follows scripted outputs, and returns what the operator did. */
async function follow(
  outputs: Record<string, Output | string>,
  mayAcceptLoss = false,
  answer?: string,
) {
  const done: string[] = [];
  const controls = {
    members: ['a', 'b'],
    run(command: string) {
      done.push(command);
      const output = outputs[command] ?? '';
      const stdout = typeof output === 'string' ? output : JSON.stringify(output, null, 2);
      return Promise.resolve({ status: command === 'false' ? 2 : 0, stdout, stderr: 'E' });
    },
    stop: (nodes: readonly string[]) => Promise.resolve(void done.push(`stop ${nodes.join()}`)),
    start(nodes: readonly string[], settings: Record<string, string>) {
      done.push([`start ${nodes.join()}`, ...Object.entries(settings).flat()].join(' '));
    },
    rewind: ({ group }: { group: string }) => Promise.resolve(void done.push(`rewind ${group}`)),
    awaitReady(nodes: readonly string[]) {
      done.push(...nodes.map((node) => `await ${node}`));
      return Promise.resolve([]);
    },
  };
  await new Operator(controls, { mayAcceptLoss, answer }).recover();
  return done.slice(1);
}

test('starts all nodes of a healthy cluster', async () => {
  expect(await follow({ [DIAGNOSE]: HEALTHY })).toEqual(['start a,b']);
});

test('answers a question as the incident says', async () => {
  const next = [...offer('malachi x --keep s'), ...offer('malachi x --drop s', true)];
  const outputs = { [DIAGNOSE]: { steps: [], next }, 'malachi x --drop s --json': HEALTHY };
  expect(await follow(outputs, true, '--drop')).toEqual(['malachi x --drop s --json', 'start a,b']);
});

test('stops nodes before the next command, and starts them with the settings of the plan', async () => {
  const done = await follow({
    [DIAGNOSE]: { steps: [step('stop')], next: offer('malachi apply p v --apply') },
    'malachi apply p v --apply --json': {
      diagnosis: HEALTHY,
      next: [],
      start_settings: ['MALACHI_A=report'],
    },
  });
  expect(done).toEqual([
    'stop a',
    'malachi apply p v --apply --json',
    'start a,b MALACHI_A report',
  ]);
});

test('follows the order and the settings of a staged start', async () => {
  const last = step('start', { nodes: ['b'], wait_for: ['a'], what: 'Use MALACHI_A=true.' });
  const check = step('check', { commands: ['malachi diagnose v --running'] });
  const steps = [step('keep', { commands: ['cp x y'] }), step('start'), last, check];
  expect(await follow({ [DIAGNOSE]: { steps, next: [] } })).toEqual([
    'cp x y',
    'start a',
    'await a',
    'start b MALACHI_A true',
  ]);
});

test('gives the adoption only to the nodes that the step lists for it', async () => {
  const what = 'Set MALACHI_ADOPT_ORPHANED_LOG_DIR=true on b.';
  const steps = [step('start', { nodes: ['a', 'b'], adopting: ['b'], what })];
  expect(await follow({ [DIAGNOSE]: { steps } })).toEqual([
    'start a',
    'start b MALACHI_ADOPT_ORPHANED_LOG_DIR true',
  ]);
});

test('rewinds a consumer group once the nodes are ready', async () => {
  const steps = [step('rescue', { consumer_groups: [{ group: 'g' }] }), step('start')];
  expect(await follow({ [DIAGNOSE]: { steps } })).toEqual([
    'start a',
    'await a',
    'await b',
    'rewind g',
  ]);
});

test('leaves a seal to the server', async () => {
  const steps = [step('start'), step('seal')];
  expect(await follow({ [DIAGNOSE]: { steps } })).toEqual(['start a']);
});

test('accepts a loss only if the incident allows it', async () => {
  const outputs = { [DIAGNOSE]: { steps: [], next: offer('fill', true) }, 'fill --json': HEALTHY };
  await expect(follow(outputs)).rejects.toThrow('the advice loses data');
  expect(await follow(outputs, true)).toEqual(['fill --json', 'start a,b']);
});

test.for<[string, Output]>([
  ['the advice loops', { steps: [], next: offer('malachi diagnose v') }],
  ['the advice ends without a start', { steps: [], next: [] }],
  ['the advice loses data', { steps: [step('start', { loses: [{}] })] }],
  ['a step has no command', { steps: [step('look'), step('start')] }],
  ['"false" exits 2', { steps: [step('keep', { commands: ['false'] }), step('start')] }],
  ['refused', { errors: [{ message: 'refused' }], next: [] }],
])('fails with: %s', async ([message, output]) => {
  await expect(follow({ [DIAGNOSE]: output })).rejects.toThrow(message);
});
