import { execSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { schemaViolations } from '../helpers/cli/schema.js';
import { cluster } from '../helpers/raft/cluster.js';
import { VOLUMES, findFile, flip, nodeName } from '../helpers/raft/volumes.js';

interface Step {
  readonly kind: string;
  readonly what: string;
  readonly commands: readonly string[];
  readonly choices?: readonly { readonly commands: readonly string[] }[];
  readonly fetch?: { readonly from: string; readonly to: string };
}

const kinds = (steps: readonly Step[]) => steps.map(({ kind }) => kind);
const logOf = (volume: string, name: string) => `${volume}/log/${name}`;

function volumes(name: string) {
  const base = cluster(name);
  const run = (line: string) => base.run(line.replace(/^malachi /, ''));
  const stepsOf = (line = 'diagnose .'): Step[] => {
    const { stdout } = run(`${line} --json`);
    expect(schemaViolations(stdout)).toEqual([]);
    return (JSON.parse(stdout) as { steps: Step[] }).steps;
  };
  /** Runs every step up to the next diagnosis, and returns the steps of that diagnosis. */
  const follow = (steps: readonly Step[]): Step[] => {
    for (const { commands, fetch } of steps.slice(0, -1)) {
      for (const line of commands) {
        expect(line).not.toContain('--url');
        const isMinority = line.split('--ra-dir').length === 2;
        expect(run(line).status, line).toBe(isMinority ? 1 : 0);
      }
      if (fetch) cpSync(fetch.from, base.at(fetch.to));
    }
    return stepsOf(steps.at(-1)?.commands[0]);
  };
  const remove = (path: string) => rmSync(base.at(path), { recursive: true });
  return { ...base, stepsOf, follow, remove };
}

describe('a stale file beside newer Raft state', () => {
  test('is refreshed without starting a node', () => {
    const { at, stepsOf, follow } = volumes('clean');
    for (const name of ['orders-r0-s0', 'orders-r0-s2'])
      flip(findFile(at(logOf('n1', name)), '.log'), 100);
    const steps = stepsOf('diagnose . --metadata metadata-old.json');
    expect(kinds(steps)).toEqual(['retake', 'repair', 'diagnose']);
    expect(steps.flatMap(({ choices = [] }) => choices)).toEqual([]);
    const next = follow(steps);
    expect(kinds(next).slice(-3)).toEqual(['repair', 'start', 'check']);
    expect(next.at(-3)?.what).toContain('orders-r0-s2');
  });

  test('is not replaced with the state of a minority', () => {
    const { corrupt, stepsOf } = volumes('clean');
    corrupt(['n2', 'n3']);
    const steps = stepsOf('diagnose . --metadata metadata-old.json');
    expect(steps.flatMap(({ commands }) => commands).join()).not.toContain('--ra-dir');
  });
});

describe('missing volumes', () => {
  test('the steps for one volume carry the metadata over to the inventories', () => {
    const { stepsOf, follow } = volumes('lagging');
    const steps = stepsOf('diagnose n1').map((step) => ({
      ...step,
      commands: step.commands.map((line) =>
        line.replace('malachi metadata', '$& --ra-dir n2/ra --ra-dir n3/ra'),
      ),
    }));
    expect(kinds(steps)).toEqual(['metadata', 'look', 'look', 'diagnose']);
    expect(follow(steps).filter(({ kind }) => kind === 'repair')).toMatchObject([
      { host: nodeName('n3'), segments: ['orders-r0-s1'] },
    ]);
  });

  test('the steps for one volume end in a healthy result for a healthy cluster', () => {
    const { stepsOf, follow } = volumes('clean');
    expect(follow(stepsOf('diagnose n1'))).toEqual([]);
  });

  test('excluding the only missing node needs no metadata file', () => {
    const { stepsOf, remove } = volumes('clean');
    remove('n3');
    expect(stepsOf(stepsOf().at(-1)?.choices?.[0]?.commands[0])).toEqual([]);
  });

  test.each(['pod-0', 'data-pod-0'])("guesses another node's volume from %s", (volume) => {
    const { at, text, stepsOf, remove } = volumes('clean');
    const metadata = text('expected.json').replace(
      /n(\d)@127\.0\.0\.1/g,
      (_, n: string) => `malachi@pod-${Number(n) - 1}.svc.local`,
    );
    writeFileSync(at('pods.json'), metadata);
    remove('n1/ra');
    mkdirSync(at('n1/ra/malachi@pod-0.svc.local'), { recursive: true });
    renameSync(at('n1'), at(volume));
    expect(stepsOf(`diagnose ${volume} --metadata pods.json`)[0]?.commands[0]).toContain(
      `/${volume.replace('0', '1')}/log `,
    );
  });

  test.each(['inventory', 'repair'])("%s warns about another node's volume", (name) => {
    const { run } = volumes('clean');
    const stderrOf = (volume: string) => run(`${name} --node ${nodeName(volume)}=n1/log`).stderr;
    expect(stderrOf('n2')).toContain('beside it belongs to n1@127.0.0.1');
    expect(stderrOf('n1')).not.toContain('beside it');
  });
});

describe('without a majority of the Raft state', () => {
  test.each(['lost', 'corrupt'])('intact copies are not reported as healthy: %s', (damage) => {
    const { run, corrupt, stepsOf, remove } = volumes('clean');
    if (damage === 'corrupt') corrupt(['n2', 'n3']);
    else for (const volume of ['n2', 'n3']) remove(`${volume}/ra`);
    expect(run('diagnose .').status).toBe(1);
    const steps = stepsOf();
    expect(kinds(steps)).toEqual(['keep', 'look', 'diagnose']);
    expect(steps[1]).toMatchObject({ raft_action: 'keep_stopped' });
    expect(steps[1]).toHaveProperty(
      'without_raft_majority',
      expect.arrayContaining(['malachi_log']),
    );
    expect(steps.flatMap(({ choices = [] }) => choices)).toMatchObject([{ rebuilds_raft: true }]);
    expect(JSON.stringify(steps)).not.toContain('ADOPT_ORPHANED_LOG_DIR=true');
  });

  test("an old leader's disk alone is not reported as healthy", () => {
    const { stepsOf } = volumes('overwritten');
    const steps = stepsOf(`diagnose n1 --without ${nodeName('n2')} --without ${nodeName('n3')}`);
    expect(steps[1]).toMatchObject({ without_raft_majority: ['malachi_log'] });
  });

  test('does not advise a start to fetch the metadata', () => {
    const { stepsOf, remove } = volumes('overwritten');
    for (const volume of ['n2', 'n3']) remove(`${volume}/ra`);
    const steps = stepsOf();
    expect(kinds(steps)).toEqual(['keep', 'look', 'diagnose']);
    expect(JSON.stringify(steps)).not.toMatch(/--url|"choices"/);
  });
});

test('a step before the start moves corrupt Raft state aside', () => {
  const volume = 'n2';
  const { at, run, corrupt, stepsOf } = volumes('clean');
  corrupt([volume]);
  const steps = stepsOf();
  expect(kinds(steps)).toEqual(['keep', 'volume', 'start', 'start', 'check']);
  for (const line of steps[1]?.commands ?? []) execSync(line, { cwd: at('.') });
  expect(VOLUMES.filter((one) => !existsSync(at(`${one}/ra/${nodeName(one)}`)))).toEqual([volume]);
  expect(JSON.parse(run('diagnose . --json').stdout)).toMatchObject({
    without_raft_state: [nodeName(volume)],
    errors: [],
  });
});
