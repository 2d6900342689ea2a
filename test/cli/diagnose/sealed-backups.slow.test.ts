/* A backup in the log directory can have other records than a complete sealed segment. */
import { expect, test } from 'vitest';
import { FORMATS } from '../../../src/format/frame-format.js';
import {
  ACTIVE,
  LIVE,
  follow,
  run,
  savedOn,
  siteWith,
} from '../../helpers/advice/active-segment.js';
import { frames } from '../../helpers/gate/metadata.js';
import { HOSTS, METADATA, copyPath, logPath } from '../../helpers/gate/site.js';

const SEALED = { ...ACTIVE, length: 8 };
const PLACES = { copy: savedOn('n1'), file: `${LIVE}.bak` };
const asBatches = (log: Buffer): Buffer => Buffer.concat([...FORMATS.batch.pack([log])]);
const DIVERGED = Buffer.concat([frames(0, 3), frames(3, 6, 'excess')]);

function sealedSite(hosts: readonly string[], log: Buffer) {
  const site = siteWith(hosts);
  site.writeMetadata([SEALED]);
  for (const host of hosts) {
    site.write(logPath(host, SEALED), log);
    site.write(`${copyPath(host, SEALED)}/SEALED`, '');
  }
  return site;
}

test.each([
  ['copy', 'records', 'local', ['n1']],
  ['file', 'batches', 'local', ['n1']],
  ['copy', 'batches', 'remote', HOSTS],
] as const)(
  'reports a saved %s with other %s on a %s node, and lists them after the advice',
  (place, format, access, hosts) => {
    const encode = format === 'records' ? (log: Buffer) => log : asBatches;
    const site = sealedSite(hosts, encode(frames(0, 8)));
    site.write(PLACES[place], encode(DIVERGED));
    const targets = `${access === 'local' ? 'v' : site.remoteTargets} ${METADATA}`;
    expect(run(site, `malachi diagnose ${targets}`)).toMatchObject({
      status: 1,
      stray_files: [{ may_have_records: true }],
    });

    expect(follow(site, targets)).toMatchObject({ acceptsLoss: false, status: 0 });
    expect(site.read(LIVE)).toEqual(encode(frames(0, 8)));
    const { stdout } = site.run(`diagnose ${targets}`);
    expect(stdout).toMatch(/offsets\s+3\s+to\s+5/);
  },
);

test('raises no alarm for backups that have only the sealed records, or an overrun', () => {
  const site = sealedSite(['n1'], frames(0, 8));
  const overrun = Buffer.concat([frames(0, 8), frames(8, 11, 'excess')]);
  site.write(PLACES.copy, overrun);
  site.write(PLACES.file, overrun);
  site.write(PLACES.copy.replace('.corrupt', '.batches'), asBatches(overrun));
  site.write(PLACES.copy.replace('.corrupt', '.short'), frames(0, 5));
  expect(run(site, `malachi diagnose v ${METADATA}`)).toMatchObject({
    status: 0,
    summary: { is_healthy: true },
  });
});
