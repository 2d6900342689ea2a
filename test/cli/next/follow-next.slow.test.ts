/*
 * Damages real and generated volumes, and runs the first `next` command until none is left.
 * TEST_SEEDS and TEST_FIRST_SEED select the seeds. NEXT_OUT names a directory for a line about each seed, and for
 * the damaged volumes of each seed that fails.
 *
 * Except in the cases that no command can resolve, each cluster must be healthy within six commands. An acknowledged
 * record may be lost only after a command that was marked `data_loss`, or if no file shows that it ever existed.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, expect, onTestFailed, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { Console } from '../../helpers/advice/console.js';
import { damageVolumes } from '../../helpers/advice/damage.js';
import { followNext } from '../../helpers/advice/follow.js';
import { judgeRecovery } from '../../helpers/advice/judge.js';
import { REAL_CASES, copyVolumes, disksOf, generateVolumes } from '../../helpers/advice/volumes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { scrambled } from '../../helpers/raft-oracle/simulation.js';
import { pathsBelow } from '../../helpers/raft/real-volumes.js';
import { IS_BATCH, seeds } from '../../helpers/seeds.js';

const { NEXT_OUT } = process.env;
const SEEDS = seeds(30);
/** Seeds that once failed. */
const REGRESSIONS = IS_BATCH ? [] : [371, 472, 752, 1906, 2309, 2802, 2830, 3039, 3050, 3159];
const MAX_COMMANDS = 6;

/** The cases that no command can resolve. docs/internals/next-command.md lists them. */
const NEEDS_A_PERSON: Readonly<Record<string, RegExp>> = {
  'no history of splits and merges fits the keys': /^refused .* no history of splits .* Restore ra/,
  'a member has entries, but no known group': /^refused .* neither its config file nor names.dets/,
  'a volume has metadata under two names': /^refused .* has metadata under another name/,
  'a Raft file has an unknown version': /the Raft file has version \d+, .* Upgrade malachi/,
  'no record survives': /^Resolve these findings: no segment was found/,
  'an empty log directory may be an unmounted volume':
    /^Check that the correct volume.*\nStart .*\nVerify.*$/,
};

const shell = new Console();
const counts = new Map<string, number>();
afterAll(() => {
  shell.close();
  if (IS_BATCH) console.log(Object.fromEntries([...counts].sort()));
});

function damagedCluster(seed: number, cwd: string) {
  const random = scrambled(seed);
  const source =
    random(4) === 0
      ? itemAt(REAL_CASES, random(REAL_CASES.length))
      : itemAt([1, 3, 3, 5], random(4));
  const volumes =
    typeof source === 'string' ? copyVolumes(cwd, source) : generateVolumes(cwd, source, random);
  const damage = damageVolumes(volumes, random);
  const hosts = [...volumes.paths.values()].map((path) => basename(path));
  const isRemote = seed % 8 === 7;
  const local = random(2) ? ['v'] : hosts.map((host) => `v/${host}`);
  const targets = isRemote ? hosts.map((host) => `${host}:v/${host}`) : local;
  const labels = [
    typeof source === 'string' ? 'real' : 'generated',
    `nodes: ${hosts.length}`,
    isRemote ? 'remote' : 'local',
  ];
  return { source, volumes, damage, targets, labels };
}

test.each([...SEEDS, ...REGRESSIONS])(
  'the first next command leads seed %i to a healthy cluster',
  async (seed) => {
    // The commands block the event loop, which the test runner needs for its reports.
    await setImmediate();
    if (NEXT_OUT) onTestFailed(() => keepVolumes(seed, NEXT_OUT));
    const cwd = tempDirectory();
    const { source, volumes, damage, targets, labels } = damagedCluster(seed, cwd);
    const damaged = disksOf(volumes.paths);
    const diagnose = `malachi diagnose ${targets.join(' ')}`;
    // Volumes without any file look unmounted, so naming them is invalid input.
    if (targets[0] !== 'v' && pathsBelow(join(cwd, 'v'), /\/(log|ra)\/./).length === 0) {
      const { status, stderr } = shell.run(diagnose, cwd);
      expect([status, stderr]).toEqual([2, expect.stringContaining('that the volume is mounted')]);
      return;
    }
    const { commands, faults, acceptedLoss, deadEnd } = followNext(
      shell,
      cwd,
      diagnose,
      seed % 10 === 1,
    );
    if (commands.length > MAX_COMMANDS) faults.push(`takes ${commands.length} commands`);
    if (deadEnd === null) {
      const { faults: unhealthy, lost } = judgeRecovery(volumes, damaged);
      const unannounced = acceptedLoss ? [] : [...lost.intact, ...lost.gap];
      faults.push(...unhealthy, ...unannounced.map((id) => `${id} is lost silently`));
      const route = acceptedLoss ? 'with data loss' : 'lossless';
      labels.push(`healthy, ${route}, commands: ${commands.length}`);
      for (const [remains, ids] of Object.entries(lost))
        if (ids.length > 0) labels.push(`${route}, lost: ${remains}`);
    } else {
      // A salvage refuses a sharded cluster.
      const isSharded = /^golden-control\/(re)?sharded$/.test(String(source));
      const [reason] =
        isSharded && /^(Do not start|refused to rebuild) .* [Rr]estore .*a backup/m.test(deadEnd)
          ? ['a sharded cluster has lost a Raft entry on every member']
          : (Object.entries(NEEDS_A_PERSON).find(([, text]) => text.test(deadEnd)) ?? []);
      if (reason === undefined) faults.push(`no way on: ${deadEnd}`);
      labels.push(`needs a person: ${reason}`);
    }
    for (const label of labels) counts.set(label, (counts.get(label) ?? 0) + 1);
    const story = { seed, source, damage, commands, labels, deadEnd };
    if (NEXT_OUT) {
      mkdirSync(NEXT_OUT, { recursive: true });
      appendFileSync(join(NEXT_OUT, 'seeds.jsonl'), `${JSON.stringify({ ...story, faults })}\n`);
    }
    expect(faults, JSON.stringify(story, null, 2)).toEqual([]);
  },
);

function keepVolumes(seed: number, parent: string): void {
  const cwd = join(parent, String(seed));
  mkdirSync(cwd, { recursive: true });
  damagedCluster(seed, cwd);
}
