/* Cases in which two conditions meet, and either one alone would give another result. */
import { expect, test } from 'vitest';
import { damagedSite, LOG, SEALED } from '../helpers/gate/hazards.js';
import { frames } from '../helpers/gate/metadata.js';
import { copyPath, LOCAL, logPath, METADATA, Site } from '../helpers/gate/site.js';

test('plan-overrun waits for an omitted node that precedes a --failed copy', () => {
  const site = damagedSite('no Raft', 'overrun');
  site.write(logPath('n2', SEALED), frames(0, 8));
  const nodes = '--node malachi@n2=v/n2/log --node malachi@n3=v/n3/log';
  const { stdout } = site.run(
    `plan-overrun ${nodes} ${METADATA} --failed orders-r0-s0/malachi@n3 --json`,
  );
  expect(JSON.parse(stdout)).toMatchObject({ actions: [], skipped_overruns: 1 });
});

test('settle refuses a copy that has grown since its batch, despite an invalid intent marker', () => {
  const site = damagedSite('no Raft', 'overrun');
  site.saveBatch(`${LOCAL} ${METADATA}`);
  site.write(LOG, frames(0, 9));
  site.write(`${copyPath('n1', SEALED)}/SETTLING`, 'garbage');
  expect(site.run(`settle ${LOCAL} --plan batch.json --apply`).status).toBe(4);
  expect(site.read(LOG)).toEqual(frames(0, 9));
});

test('check fails a case that has the expected exit code, but no output for its JSON', () => {
  const site = new Site();
  const silent = { args: ['inspect', '--no-such-option'], exit: 2 };
  const statuses = [silent, { ...silent, json: { summary: {} } }].map((expectation) => {
    site.write('case/case.json', JSON.stringify(expectation));
    return site.run('check case').status;
  });
  expect(statuses).toEqual([0, 1]);
});

test('inspect reports a rotated file beside the empty log of a fenced copy', () => {
  const site = new Site(['n1']);
  site.write(LOG, '');
  site.write(`${LOG}.1`, frames(0, 5));
  site.write(`${copyPath('n1', SEALED)}/SEALED`, '');
  const { status, stdout } = site.run('inspect v --json');
  expect([status, JSON.parse(stdout)]).toMatchObject([1, { errors: [{ code: 'EROTATED' }] }]);
});

test('a saved copy whose name starts like an encoded ID is neither recovered nor a loss', () => {
  const site = new Site(['n1']);
  site.writeMetadata([{ seq: 0, start: 0, length: null }]);
  const metadata = site.read('metadata.json').toString();
  site.write('metadata.json', metadata.replaceAll('orders', 'gw-events'));
  const log = LOG.replace('orders', 'gw-events');
  const saved = log.replace('-s0', '-s0-bak');
  const torn = frames(0, 5).subarray(0, -3);
  site.write(log, frames(0, 5));
  site.write(saved, torn);
  const { status, stdout } = site.run(`diagnose v ${METADATA}`);
  expect(stdout).not.toContain('DATA LOSS');
  expect(status).toBe(0);
  expect(site.run('recover v --apply --yes').status).toBe(0);
  expect(site.read(saved)).toEqual(torn);
});
