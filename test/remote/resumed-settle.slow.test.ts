import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { LOG, SEALED, damagedSite } from '../helpers/gate/hazards.js';
import { frames } from '../helpers/gate/metadata.js';
import { copyPath } from '../helpers/gate/site.js';
import { installPrograms, withPrograms } from '../helpers/operations/running-nodes.js';

test('the advised command resumes a settle on a host whose Raft state lacks the seal', () => {
  const site = damagedSite('default', 'overrun');
  site.writeRaft([{ ...SEALED, length: null }], ['n1']);
  site.interrupt(`settle ${site.remoteTargets} --apply`, 'SETTLING');

  const { stdout } = site.run(`diagnose ${site.remoteTargets} --json`);
  const [advice] = (JSON.parse(stdout) as { next: { command: string }[] }).next;
  installPrograms(site);
  expect(withPrograms(site, advice?.command ?? 'false').status).toBe(0);

  expect(existsSync(site.at(`${copyPath('n1', SEALED)}/SETTLING`))).toBe(false);
  expect(site.read(LOG)).toEqual(frames(0, 5));
});
