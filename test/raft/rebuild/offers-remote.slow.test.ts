import { readdirSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { OFFERS, damagedVolumes, followOffer } from '../../helpers/raft/follow-offer.js';
import { volumes } from '../../helpers/remote/ssh-volumes.js';
import { select } from '../../helpers/selection.js';

const shell = new Console();
afterAll(() => shell.close());

/** One salvage and one rebuild start a process for each agent. The others run their agents in the controller. */
const WITH_PROCESSES: readonly string[] = ['lagging-survivor', 'raft-replaced'];

/** offers.slow.test.ts has every case on local volumes. These add a single node, and volumes without Raft state. */
const DISTINCT = [...WITH_PROCESSES, 'single-wal', 'no-raft-split-merged'];

test.each(select(OFFERS, ([name]) => DISTINCT.includes(name)))(
  '%s becomes healthy over SSH with the offered %s',
  (name, flag) => {
    const { cwd, start } = volumes();
    const run = (words: string[]) =>
      WITH_PROCESSES.includes(name)
        ? start(...words)
        : shell.run(`malachi ${words.join(' ')}`, cwd);
    const targets = readdirSync(damagedVolumes(name, cwd)).map((host) => `${host}:v/${host}`);
    followOffer(run, targets, flag);
    expect(run(['diagnose', ...targets]).status).toBe(0);
  },
);
