import { expect, test } from 'vitest';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import { fetchMetadata } from '../../../src/operations/metadata/fetch-metadata.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames, metadataText, WRITTEN_AT } from '../../helpers/gate/metadata.js';
import { HOSTS, logPath, LOCAL, METADATA, REMOTE, Site } from '../../helpers/gate/site.js';
import { startFakeNode } from '../../helpers/network/played-node.js';
import { requestOf } from '../../helpers/network/taking.js';

const OLD = { seq: 0, start: 0, length: 10, sealedAt: WRITTEN_AT - 60 * 86_400_000 };

/** One copy is no majority, and no peer confirms its seal, so only the time decides. */
const ONE_NODE = `--node malachi@n1=v/n1/log ${METADATA} --partial`;

/** The range has expired since `OLD` was sealed, and a new segment of that name has 60 records. */
function reusedName(snapshot: string): Site {
  const site = new Site();
  site.write('metadata.json', snapshot);
  for (const host of site.hosts) site.write(logPath(host, OLD), frames(0, 60));
  return site;
}

/** The cluster at the time of `OLD`, with a snapshot of its Raft state. */
function earlierCluster(writtenAt = OLD.sealedAt): Site {
  const site = new Site();
  site.writeRaft([OLD]);
  for (const host of site.hosts)
    site.write(logPath(host, OLD), frames(0, host === 'n3' ? 12 : 10, 'stored', writtenAt));
  site.run(`metadata --ra-dir ${site.raDirs.join(' --ra-dir ')} --out metadata.json`);
  return site;
}

const saved = (site: Site): string => String(site.read('metadata.json'));
const segmentsIn = (text: string) => readSnapshot([{ name: 'snapshot', text }]).segments;

async function fetched(site: Site): Promise<string> {
  const { topics } = JSON.parse(saved(site)) as { topics: Record<string, unknown>[] };
  const node = await startFakeNode(topics);
  return String((await fetchMetadata(requestOf(node))).topics[0]?.text);
}

/** Such a file has only the number and the segments of each range. */
function savedFromConsole(site: Site): string {
  const { topics } = JSON.parse(saved(site)) as {
    topics: { name: string; ranges: Record<string, unknown>[] }[];
  };
  return JSON.stringify({
    topics: topics.map(({ name, ranges }) => ({
      name,
      ranges: ranges.map(({ seq, segments }) => ({ seq, segments })),
    })),
  });
}

test.each<[string, (site: Site) => string | Promise<string>]>([
  ['the Raft state', saved],
  ['the dashboard', fetched],
  ['the console, as malachi 0.14.0 saved it', savedFromConsole],
  [
    'an editor, with a date',
    (site) => saved(site).replace(String(OLD.sealedAt), JSON.stringify(new Date(OLD.sealedAt))),
  ],
  ['compare', (site) => site.run('compare v --json').stdout],
])('a snapshot from %s has every field, and protects a reused name', async (_, snapshotOf) => {
  const earlier = earlierCluster();
  const snapshot = await snapshotOf(earlier);
  expect(segmentsIn(snapshot)).toEqual(segmentsIn(saved(earlier)));
  expect(segmentsIn(snapshot)[0]?.openedAt).toBeTypeOf('bigint');

  const site = reusedName(snapshot);
  const { status, stderr } = site.run(`settle v ${METADATA} --all --apply --yes`);
  expect([status, stderr]).toEqual([4, expect.stringContaining(new Date(OLD.sealedAt).toJSON())]);
  for (const host of site.hosts) expect(site.read(logPath(host, OLD))).toEqual(frames(0, 60));
});

test.each(['v', '--inventory all.json'])(
  "after compare %s, one host settles despite a producer's fast clock",
  (inputs) => {
    const site = earlierCluster(OLD.sealedAt + 300_000);
    site.run('inventory --records --cluster local.json --out all.json');
    site.write('excerpt.json', site.run(`compare ${inputs} ${METADATA} --json`).stdout);
    site.remove('v/n3/ra');
    expect(site.run('settle v/n3 --metadata excerpt.json --partial --apply --yes').status).toBe(0);
    expect(site.read(logPath('n3', OLD))).toEqual(site.read(logPath('n1', OLD)));
  },
);

test('compare keeps the time of a seal that the newer copies do not confirm', () => {
  const site = reusedName(saved(earlierCluster()));
  site.write('excerpt.json', site.run(`compare v ${METADATA} --json`).stdout);
  expect(site.run('settle v --metadata excerpt.json --apply --yes').status).toBe(4);
});

test('the refusal of a sealed_at in seconds names the key, the date and the unit', () => {
  const site = new Site();
  site.write(logPath('n1', OLD), frames(0, 12));
  site.writeMetadata([{ ...OLD, sealedAt: Math.ceil(WRITTEN_AT / 1000) }]);
  for (const command of ['plan-overrun', 'settle', 'settle --json'])
    expect(site.run(`${command} ${ONE_NODE}`).stderr.replaceAll('\n', ' ')).toMatch(
      /sealed_at in the metadata is 1970-01-.*copy sealed_at from the cluster, in milliseconds/,
    );
  expect(site.run(`diagnose v ${METADATA}`).stdout).toContain('sealed_at');

  site.writeMetadata([{ ...OLD, sealedAt: WRITTEN_AT }]);
  expect(site.run(`settle ${ONE_NODE} --apply --yes`).status).toBe(0);
});

const withSealTime = (time: string): string =>
  metadataText(HOSTS, [OLD], false).replace(String(OLD.sealedAt), JSON.stringify(time));
const withoutZone = (epochMs: number): string =>
  new Date(epochMs).toJSON().slice(0, 19).replace('T', ' ');

test.each([withoutZone(OLD.sealedAt), `${withoutZone(OLD.sealedAt)} UTC`])(
  'the typed time %s protects a reused name, also through a batch and through compare',
  (time) => {
    const site = reusedName(withSealTime(time));
    site.saveBatch(`v ${METADATA}`);
    const excerpt = site.run(`compare v ${METADATA} --json`).stdout;
    expect(schemaViolations(excerpt)).toEqual([]);
    expect(segmentsIn(excerpt)).toEqual(segmentsIn(saved(site)));
    for (const inputs of [`v ${METADATA}`, `${REMOTE} ${METADATA}`, 'v --plan batch.json'])
      expect(site.run(`settle ${inputs} --apply --yes`).status).toBe(4);
    expect(site.run(`repair v ${METADATA} --apply --yes`).status).toBe(1);
    for (const host of site.hosts) expect(site.read(logPath(host, OLD))).toEqual(frames(0, 60));
  },
);

test('a true seal in the local time of the last zone is not refused', () => {
  const site = reusedName(withSealTime(withoutZone(WRITTEN_AT - 12 * 3_600_000)));
  expect(site.run(`settle ${ONE_NODE} --apply --yes`).status).toBe(0);
});

test('every command and function that checks a seal warns once of an unreadable time', () => {
  const site = new Site();
  site.write('metadata.json', withSealTime('25/02/2026'));
  for (const host of site.hosts) site.write(logPath(host, OLD), frames(0, 10));
  const options = { nodes: site.nodes, metadata: 'metadata.json' };
  const commands = [
    'plan-overrun',
    'settle',
    'compare',
    'diagnose',
    'diagnose --plan-out plan.json',
  ];
  const lines = [
    ...commands.flatMap((line) => [`${line} ${LOCAL}`, `${line} ${REMOTE}`]),
    'repair v',
    'report v --out report.html',
  ];
  const results = [
    ...lines.map((line) => ({ line, ...site.run(`${line} ${METADATA} --quiet`) })),
    ...(['planOverrun', 'settle', 'repair'] as const).map((line) => ({
      line,
      ...site.call(line, options),
    })),
    { line: 'createPlan', ...site.call('createPlan', { ...options, out: 'plan.json' }) },
  ];
  site.write(logPath('n3', OLD), frames(0, 12));
  site.run(`diagnose v ${METADATA} --plan-out plan.json`);
  results.push(
    { line: 'applyPlan', ...site.call('applyPlan', 'plan.json', { yes: true }) },
    { line: 'apply', ...site.run('apply plan.json v --apply --yes') },
  );
  for (const { line, status, stderr } of results)
    expect.soft([status, stderr.match(/sealed_at: expected/g)?.length], line).toEqual([0, 1]);
});
