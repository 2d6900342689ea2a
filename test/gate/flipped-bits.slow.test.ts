/* The refusals that depend on the records, with a bit flipped in each field of the first or the last record. */
import { describe, expect, test } from 'vitest';
import {
  BEYOND_SEAL,
  damagedSite,
  flipBit,
  HAZARDS,
  LOG,
  SEALED,
} from '../helpers/gate/hazards.js';
import { FRAME_BYTES, frames, WRITTEN_AT } from '../helpers/gate/metadata.js';
import { LOCAL, logPath, METADATA, REMOTE, Site } from '../helpers/gate/site.js';

/** The positions of the magic, the length, the checksum, the offset and the value. */
const FIELDS = [0, 4, 6, 17, FRAME_BYTES - 5];

describe.each([LOCAL, REMOTE])('%s', (cluster) => {
  function expectRefusals(site: Site, path: string, record: number): void {
    for (const field of FIELDS) {
      const undo = flipBit(site, [path, record * FRAME_BYTES + field]);
      expect(site.run(`settle ${cluster} ${METADATA} --apply`).status, `byte ${field}`).toBe(4);
      site.run(`diagnose ${cluster} ${METADATA} --plan-out plan.json`);
      site.run(`apply plan.json ${cluster} --apply`);
      expect(site.read(LOG).includes(BEYOND_SEAL), `byte ${field}`).toBe(true);
      undo();
    }
  }

  test.each([0, 5])('refuses a seal below every replica if record %i is corrupt', (record) => {
    const site = damagedSite('default', 'overrun');
    HAZARDS['every replica exceeds the seal'].begin(site);
    expectRefusals(site, logPath('n2', SEALED), record);
  });

  test('refuses the seal of an earlier segment if the first record is corrupt', () => {
    const site = new Site(['n1']);
    site.write(LOG, frames(0, 8));
    site.writeMetadata([{ ...SEALED, sealedAt: WRITTEN_AT - 86_400_000 }]);
    expectRefusals(site, LOG, 0);
  });

  test('warns if the only Raft state is corrupt, because the snapshot then decides', () => {
    const site = new Site(['n1']);
    site.write(LOG, frames(0, 8));
    site.writeMetadata([SEALED]);
    site.writeRaft([SEALED]);
    flipBit(site, HAZARDS['longer seal in Raft'].evidence(site));
    expect(site.run(`settle ${cluster} ${METADATA}`).stderr).toContain('Cannot use the Raft state');
  });

  test('settles an overrun beside replicas whose next write was interrupted', () => {
    const site = damagedSite('default', 'overrun');
    for (const host of ['n2', 'n3'])
      site.write(logPath(host, SEALED), frames(0, 6).subarray(0, -20));
    site.run(`diagnose ${cluster} ${METADATA} --plan-out plan.json`);
    expect(site.run(`apply plan.json ${cluster} --apply`).status).toBe(0);
    expect(site.read(LOG)).toEqual(frames(0, 5));
  });
});
