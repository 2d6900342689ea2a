import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { OFFERS, damagedVolumes, followOffer } from '../../helpers/raft/follow-offer.js';
import { volumes } from '../../helpers/remote/ssh-volumes.js';

test.each(OFFERS)('%s becomes healthy over SSH with the offered %s', (name, flag) => {
  const { cwd, run } = volumes();
  const targets = readdirSync(damagedVolumes(name, cwd)).map((host) => `${host}:v/${host}`);
  followOffer((words) => run(...words), targets, flag);
  expect(run('diagnose', ...targets).status).toBe(0);
});
