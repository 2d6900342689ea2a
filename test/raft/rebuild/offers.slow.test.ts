/* The commands that `diagnose` offers lead to a healthy cluster. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import {
  OFFERS,
  SALVAGE,
  damagedVolumes,
  followOffer,
  passwordHashes,
} from '../../helpers/raft/follow-offer.js';
import { fixturePath, realVolumes } from '../../helpers/raft/real-volumes.js';

function volumes(name: string) {
  const cwd = tempDirectory();
  const hashes = passwordHashes(damagedVolumes(name, cwd));
  return { cwd, hashes, run: (words: string[]) => malachi(words, { cwd }) };
}

test.each(OFFERS)('%s becomes healthy with the offered %s', (name, flag) => {
  const { run, hashes } = volumes(name);
  const outputs = followOffer(run, ['v'], flag);
  const [, review, applied] = outputs;
  expect(/^DATA LOSS: (no )?Raft entr/m.test(String(review))).toBe(flag === SALVAGE);
  expect(applied?.includes('ORPHAN_SWEEP=report')).toBe(flag === SALVAGE);
  expect(applied?.includes('together')).toBe(!name.startsWith('single'));
  for (const hash of hashes) expect(outputs.join()).not.toContain(hash);
});

test.each(['single-wal', 'lagging-survivor', 'single-ra', 'no metadata member'])(
  'the refusal to rebuild %s names the salvage',
  (name) => {
    const { run } = volumes(name);
    const { status, stderr } = run('diagnose v --plan-out plan.json --rebuild-raft'.split(' '));
    expect([status, stderr.includes(SALVAGE)]).toEqual([4, true]);
  },
);

test.each(['single-ra', 'hot-backup-unlisted', 'hot-backup-uncertain'])(
  'the start order of %s is forbidden, also beside a plan',
  (name) => {
    const { run } = volumes(name);
    for (const line of ['diagnose v', 'diagnose v --plan-out plan.json']) {
      const words = line.split(' ');
      expect(run(words).stdout).toMatch(/Do not start (or restart )?any node/);
      expect(JSON.parse(run([...words, '--json']).stdout)).toMatchObject({
        start_order: 'forbidden',
      });
    }
  },
);

test('no output of a salvage, and no plan, has a password hash', () => {
  const { cwd, run, hashes } = volumes('single-names-lost-restarted');
  const outputs = [
    'diagnose v --json',
    'report v --format markdown',
    `diagnose v --plan-out plan.json ${SALVAGE} --json`,
    'apply plan.json',
    'apply plan.json --apply --json',
    'restore plan.json --apply --json',
  ].map((line) => Object.values(run(line.split(' '))).join());
  outputs.push(readFileSync(join(cwd, 'plan.json'), 'latin1'));
  expect(hashes.length).toBeGreaterThan(0);
  expect(outputs[3]).toContain('DATA LOSS: Raft entries are lost');
  for (const hash of hashes) expect(outputs.join()).not.toContain(hash);
});

test('offers a salvage if a current metadata file lacks a segment', () => {
  const { cwd, page, run, find } = realVolumes('hot-backup-unlisted');
  const expected = readFileSync(fixturePath('golden-raft/hot-backup-unlisted/expected.json'));
  const { topics } = JSON.parse(expected.toString()) as { topics: unknown };
  writeFileSync(join(cwd, 'metadata.json'), JSON.stringify(topics));
  const text = page('v --metadata metadata.json');
  const salvage = 'diagnose v --metadata metadata.json --plan-out plan.json --salvage-raft';
  expect(text).toMatch(new RegExp(`does not list bills-r1-s3.* ${salvage} $`));
  expect(text).not.toContain('Refresh the metadata');
  run(salvage);
  expect(run('apply plan.json v --apply').status).toBe(0);
  expect(page()).toMatch(/^Healthy/);
  expect(find(/n1\/log\/bills-r1-s3\/.*\.log$/)).toContain('bills-r1-s3');
});

test('the offer in the steps of a plan keeps its path and choices', () => {
  const { page } = realVolumes('hot-backup-unlisted');
  expect(page('v --plan-out mine.json --no-reconstruct --rebuild-raft')).toMatch(
    /diagnose v --plan-out mine.json --rebuild-raft --no-reconstruct --salvage-raft $/,
  );
});
