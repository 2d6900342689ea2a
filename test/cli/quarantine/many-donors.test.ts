import { expect, test } from 'vitest';
import { entriesOf } from '../../helpers/gate/backups.js';
import { damagedSite } from '../../helpers/gate/hazards.js';
import { METADATA, QUARANTINE } from '../../helpers/gate/site.js';

interface Run {
  sources: { donors: string[] };
}

test('shortens the donors of a run in text, and lists all of them in JSON', () => {
  const site = damagedSite('default', 'overrun');
  site.run(`settle v ${METADATA} --apply --yes`);
  const path = `${entriesOf(site)[0]}/manifest.json`;
  const manifest = JSON.parse(site.read(path).toString()) as { run: Run };
  const donors = Array.from({ length: 1500 }, (_, at) => `/backups/entry-${at}`);
  manifest.run.sources.donors = donors;
  site.write(path, JSON.stringify(manifest));

  const text = site.run(`quarantine list ${QUARANTINE}`).stdout;
  const json = site.run(`quarantine list ${QUARANTINE} --json`).stdout;

  expect(text).toMatch(/entry-9\n +1,490 more \(see --json\)\n/);
  expect((JSON.parse(json) as { runs: Run[] }).runs[0]?.sources.donors).toEqual(donors);
});
