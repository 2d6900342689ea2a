/* A step keeps its meaning when the screen shows its fetch command among the next commands. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { realVolumes } from '../../helpers/raft/real-volumes.js';

const FETCH = 'Fetch the metadata from a running node, and diagnose again.';
const CORRECT_RAFT = 'Correct the Raft state';

/** The example cluster, which has no Raft state. */
function example() {
  const cwd = tempDirectory();
  const page = (line: string) => malachi(line.split(' '), { cwd }).stdout.replace(/\s+/g, ' ');
  page('fixture --example --out demo');
  return { page, snapshot: join(cwd, 'demo/metadata.json') };
}

test('asks for the metadata after a plan that was made without it', () => {
  const { page } = example();
  page('diagnose demo/n1 demo/n2 demo/n3 --plan-out plan.json');
  const text = page('apply plan.json demo/n1 demo/n2 demo/n3 --apply --yes');
  expect(text).toContain(FETCH);
  expect(text).toContain('Supply the metadata');
  expect(text).not.toContain(CORRECT_RAFT);
});

test('without metadata, asks for no decision about a record that the plan reconstructs', () => {
  const text = example().page('diagnose demo --plan-out plan.json');
  expect(text).toContain('The plan reconstructs records');
  expect(text).toContain('n3 26 corrupt back up');
  expect(text).not.toContain('decide on loss');
});

test('gives the risk and the condition of a start for the metadata before the instruction', () => {
  expect(example().page('diagnose demo --steps')).toMatch(
    /a start can delete every segment[^.]*\. Only if [^.]* start all nodes together/,
  );
});

test('asks to refresh a snapshot that does not list the newest segment', () => {
  const { page, snapshot } = example();
  page('settle demo --metadata demo/metadata.json --apply --yes');
  const metadata = JSON.parse(readFileSync(snapshot, 'utf8')) as {
    topics: [{ ranges: [{ segments: unknown[] }] }];
  };
  metadata.topics[0].ranges[0].segments.pop();
  writeFileSync(snapshot, JSON.stringify(metadata));
  const text = page('diagnose demo --metadata demo/metadata.json --plan-out plan.json');
  expect(text).toContain(FETCH);
  expect(text).toContain('Refresh the metadata from a running node');
  expect(text).not.toContain(CORRECT_RAFT);
});

test('asks to correct the Raft state if no node may start', () => {
  const text = realVolumes('sealed-below-every-replica').page('v --steps');
  expect(text).toContain(`${CORRECT_RAFT}: it does not match the files of quiet-r0-s5`);
  expect(text).not.toContain('malachi metadata --url');
});
