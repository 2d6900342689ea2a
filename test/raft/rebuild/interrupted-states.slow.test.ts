/* Takes each state of the Raft directories that a killed plan can leave, and follows the advice of diagnose from it. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { follow, runInProcess } from '../../helpers/cli/in-process.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { pathsBelow, remove, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { IS_FULL } from '../../helpers/selection.js';

const RENAMES = ['a', 'b', 'c'].flatMap((host, at) => [
  '--rename-node',
  `malachi@n${at + 1}=malachi@new-${host}`,
]);
const PLANS = {
  'a rebuild': ['raft-wal-corrupt', ['--rebuild-raft']],
  'a salvage of one node': ['single-lockouts', ['--salvage-raft']],
  'a salvage of three nodes': ['lagging-survivor', ['--salvage-raft']],
  'a renaming of one node': [
    'single-hostname-changed',
    ['--rename-node', 'malachi@n1=malachi@3f9c2a7b1d04'],
  ],
  'a renaming of three nodes': ['three-renamed-started', RENAMES],
} as const;

const MARKER = /\.malachi-plan$/;
const SWAP = /ra\/\.malachi-[^/]+$/;
const NODE = /ra\/[^/]+@[^/]+$/;

interface Result {
  readonly next?: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly interrupted_plan?: { readonly file: string | null };
  readonly start_order?: string;
}

/** What can happen between the interruption and the diagnosis. Returns `false` if it does not apply to the state. */
const EVENTS: Record<string, (work: string) => boolean> = {
  nothing: () => true,
  'the plan file is lost': (work) => {
    rmSync(join(work, 'plan.json'));
    return true;
  },
  'an earlier release ran the plan': (work) => {
    pathsBelow(work, MARKER).forEach(remove);
    return pathsBelow(work, SWAP).length > 0;
  },
  'the first node starts briefly': (work) => {
    const [directory] = pathsBelow(join(work, 'v'), NODE).sort();
    if (directory) writeFileSync(join(directory, '0000000000009999.wal'), 'RAWA\x01');
    return directory !== undefined;
  },
};

/** Every event, beginning with another one for each of four consecutive states. */
function eventsFrom(state: number) {
  const events = Object.entries(EVENTS);
  const first = state % events.length;
  return [...events.slice(first), ...events.slice(0, first)];
}

/** The lock of a dead process would be taken over. This process is still alive. */
function removeLocks(directory: string): void {
  pathsBelow(directory, /\.lock\./).forEach(remove);
}

class Outage {
  readonly work = join(tempDirectory(), 'work');
  readonly volumes = join(this.work, 'v');
  readonly plan = join(this.work, 'plan.json');
  readonly quarantine = ['--quarantine', join(this.work, 'quarantine')];
  readonly diagnose = ['diagnose', this.volumes, '--plan-out', this.plan];

  save(name: string): void {
    execFileSync('cp', ['-a', this.work, `${this.work}.${name}`]);
    removeLocks(`${this.work}.${name}`);
  }

  load(name: string): void {
    rmSync(this.work, { recursive: true });
    execFileSync('cp', ['-a', `${this.work}.${name}`, this.work]);
  }

  async run(command: string, disk: FaultyDisk): Promise<void> {
    const argv = [command, this.plan, this.volumes, ...this.quarantine, '--apply', '--yes'];
    // The hosts take turns by the clock. Stop it, so that every run makes its changes in the same order.
    const clock = vi.spyOn(process.hrtime, 'bigint').mockReturnValue(0n);
    await runInProcess(argv, disk)
      .catch((error: unknown) => {
        if (!(error instanceof CrashError)) throw error;
      })
      .finally(() => clock.mockRestore());
    removeLocks(this.work);
  }

  /** Saves each distinct arrangement of the markers and Raft directories that a kill can leave. */
  async crashStates(command: string, start: string): Promise<string[]> {
    const states = new Map<string, string>();
    const disk = new FaultyDisk();
    disk.beforeEachChange(({ name, path }) => {
      if (!MARKER.test(path) && !(name === 'rename' && /\/ra\/|\.malachi-plan|\/state$/.test(path)))
        return;
      const key = [MARKER, SWAP, NODE, /\/state$/]
        .flatMap((one) => pathsBelow(this.work, one))
        .join();
      if (states.has(key) || pathsBelow(this.work, MARKER).length === 0) return;
      const state = `${command}-${disk.changes}`;
      states.set(key, state);
      this.save(state);
    });
    this.load(start);
    await this.run(command, disk);
    this.save(`${command}-done`);
    return [...states.values()];
  }

  /** Runs the first next command until the cluster is healthy, and returns those commands. */
  async followAdvice(first: Result): Promise<NonNullable<Result['next']>> {
    const taken = [];
    for (let result = first; taken.length < 6;) {
      const [offer] = result.next ?? [];
      if (!offer) break;
      taken.push(offer);
      // Every volume is local, and no plan here needed one of these choices.
      expect(offer.command).not.toMatch(/:\/|--raft-history|--without|--prefer|--fill-lost/);
      const lines = offer.command.split(/ && |; /);
      const last = String(lines.pop());
      for (const line of lines) {
        const { exitCode, stdout, stderr } = await follow(line, this.work);
        expect(exitCode, `${offer.command}\n${stdout}${stderr}`).toBe(0);
      }
      const needsQuarantine = last.startsWith('malachi apply') && !last.includes('--quarantine');
      const options = ['--json', ...(needsQuarantine ? this.quarantine : [])];
      const { exitCode, stdout, stderr } = await follow([last, ...options].join(' '), this.work);
      if (exitCode === 0) return taken;
      expect(stdout, stderr).not.toBe('');
      result = JSON.parse(stdout) as Result;
    }
    throw new Error(`no way out: ${JSON.stringify(taken, null, 1)}`);
  }
}

test.each(Object.keys(PLANS) as (keyof typeof PLANS)[])(
  'diagnose leads out of every interruption of %s',
  async (name) => {
    const [volumes, options] = PLANS[name];
    const outage = new Outage();
    mkdirSync(outage.work);
    unpackVolumes(volumes, outage.work);
    await runInProcess([...outage.diagnose, ...options]);
    outage.save('planned');
    const applying = await outage.crashStates('apply', 'planned');
    const undoing = await outage.crashStates('restore', 'apply-done');
    expect(Math.min(applying.length, undoing.length)).toBeGreaterThan(2);
    for (const [at, state] of [...applying, ...undoing].entries())
      for (const [event, happen] of eventsFrom(at)) {
        // The other events treat both directions alike.
        if (undoing.includes(state) && event !== 'nothing') continue;
        outage.load(state);
        if (!happen(outage.work)) continue;
        const where = `${state}, ${event}`;
        const { exitCode, stdout, stderr } = await runInProcess([...outage.diagnose, '--json']);
        expect(exitCode, `${where}: ${stderr}`).toBe(1);
        const first = JSON.parse(stdout) as Result;
        expect(first, where).toMatchObject({ start_order: 'forbidden', interrupted_plan: {} });
        const isIntact = ['nothing', 'an earlier release ran the plan'].includes(event);
        const ways = first.next?.filter(({ command }) => command.startsWith('malachi '));
        if (isIntact) expect(ways, where).toHaveLength(2);
        const taken = await outage.followAdvice(first).catch((error: Error) => {
          throw new Error(`${where}: ${error.message}`);
        });
        if (!name.includes('salvage'))
          expect(
            taken.filter((one) => one.data_loss),
            where,
          ).toEqual([]);
        if (applying.includes(state) && ways?.length === 2 && !name.includes('salvage'))
          expect(taken, where).toHaveLength(1);
        expect(
          [MARKER, SWAP].flatMap((one) => pathsBelow(outage.volumes, one)),
          where,
        ).toEqual([]);
        for (const volume of readdirSync(outage.volumes))
          expect(existsSync(join(outage.volumes, volume, 'ra')), where).toBe(true);
        // Each of these nodes repeats the states of a single renamed node, so one event per state is enough.
        if (!IS_FULL && name === 'a renaming of three nodes') break;
      }
  },
);

test('diagnose leads out of a lost salvage plan that was changing a copy, before any host had swapped', async () => {
  const outage = new Outage();
  const { work, volumes } = outage;
  mkdirSync(work);
  unpackVolumes('lagging-survivor', work);
  const salvage = [...outage.diagnose, '--salvage-raft'];
  await runInProcess(salvage);
  const disk = new FaultyDisk()
    .inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path }) => name === 'write' && path.includes('/ra/.malachi-new'),
    )
    .inject(
      { kind: 'crash', when: 'after' },
      ({ name, path }) => name === 'rename' && path.includes('/orders-r0-s4/REPAIRING'),
    );
  await outage.run('apply', disk);
  rmSync(outage.plan);
  const adviceOf = async (argv: readonly string[]): Promise<string[]> => {
    const { next = [] } = JSON.parse((await runInProcess([...argv, '--json'])).stdout) as Result;
    return String(next[0]?.command).split(/ && |; /);
  };
  for (const line of await adviceOf(outage.diagnose)) await follow(line, work);

  const [repair] = await adviceOf(salvage);
  const { exitCode, stdout } = await follow([repair, ...outage.quarantine].join(' '), work);
  // Until the salvage, the metadata allows no further repair.
  expect(exitCode, `${repair}\n${stdout}`).toBe(1);
  expect(stdout).toContain('3 skipped');
  expect(stdout).toContain('an interrupted repair was completed');
  expect(pathsBelow(volumes, /REPAIRING/)).toEqual([]);
  const planned = await runInProcess([...salvage, '--json']);
  expect(await outage.followAdvice(JSON.parse(planned.stdout) as Result)).toHaveLength(1);
});
