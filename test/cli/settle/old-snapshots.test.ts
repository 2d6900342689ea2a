/* A snapshot from before a failover: what `plan-overrun` and `settle` find, and what they advise. */
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { copyName } from '../../../src/control-plane/copy-key.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { realOutages, unpackOutage } from '../../helpers/advice/real-outages.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { FRAME_BYTES, frames, nodeOf } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, REMOTE, Site } from '../../helpers/gate/site.js';
import { withVariants } from '../../helpers/selection.js';

interface Segment {
  readonly seq: number;
  readonly byte_size: number | null;
}
interface Topic {
  readonly name: string;
  readonly ranges: { readonly seq: number; state: string; readonly segments: Segment[] }[];
}
type Copies = { readonly segment: string; readonly replica: string }[];

function outage(name: string, hasRaft: boolean): Site {
  const site = new Site([]);
  unpackOutage(name, site.cwd, hasRaft);
  return site;
}

/** A cluster file also names the hosts that have no replica in an old snapshot. */
function inputsOf(site: Site, access: string): string {
  if (access === 'local') return 'v';
  const byNode = (valueOf: (host: string) => unknown) =>
    Object.fromEntries(readdirSync(site.at('v')).map((host) => [nodeOf(host), valueOf(host)]));
  const nodes = byNode((host) => site.at(`v/${host}/log`));
  site.write('remote.json', JSON.stringify({ nodes, hosts: byNode((ssh) => ({ ssh })) }));
  return REMOTE;
}

function run(site: Site, line: string) {
  const { status, stdout } = site.run(`${line} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  const { hidden_overruns: hidden = [], actions = [] } = JSON.parse(stdout) as Record<
    string,
    Copies
  >;
  return { status, hidden: hidden.map(copyName).sort(), planned: actions.map(copyName) };
}

/**
 * Writes `metadata.json` without the newest segments of each range.
 *
 * @returns the copies that exceed a seal which is now missing, if a later segment has records.
 */
function rewind(site: Site, count: number): string[] {
  const { topics } = JSON.parse(String(site.read('current.json'))) as { topics: Topic[] };
  const files = readdirSync(site.at('v'), { recursive: true, encoding: 'utf8' });
  const hidden: string[] = [];
  for (const { name: topic, ranges } of topics)
    for (const range of ranges.filter(({ segments }) => segments.length > 1)) {
      const { segments } = range;
      const logsOf = ({ seq }: Segment) =>
        files.filter(
          (path) => path.includes(`/${topic}-r${range.seq}-s${seq}/`) && path.endsWith('.log'),
        );
      const unsealed = segments.splice(Math.max(0, segments.length - count - 1));
      for (const segment of unsealed.filter((one) => logsOf(one).length > 0).slice(0, -1))
        for (const path of logsOf(segment))
          if (site.read(`v/${path}`).length > Number(segment.byte_size))
            hidden.push(path.replace(/^(\w+)\/log\/(.*)\/.*/, '$2/malachi@$1'));
      const active = { state: 'active', length: null, byte_size: null, sealed_at: null };
      segments.push(...unsealed.slice(0, 1).map((segment) => ({ ...segment, ...active })));
      range.state = 'active';
    }
  site.write('metadata.json', JSON.stringify({ topics }));
  return hidden.sort();
}

test.each(withVariants(realOutages('300-1'), ['local', 'remote']))(
  'a rewound snapshot of %s hides no overrun, and invents none (%s)',
  (name, access) => {
    const site = outage(name, false);
    for (const count of [1, 3]) {
      const expected = rewind(site, count);
      const { status, hidden, planned } = run(
        site,
        `plan-overrun ${inputsOf(site, access)} ${METADATA}`,
      );
      expect(hidden).toEqual(expected);
      expect(planned.filter((copy) => hidden.includes(copy))).toEqual([]);
      expect(status).toBeOneOf(expected.length > 0 ? [1] : [0, 1]);
    }
  },
);

test.each(['100-2', '202-0'])('a rewound snapshot of %s that hides nothing exits 0', (name) => {
  const site = outage(name, false);
  expect(rewind(site, 1)).toEqual([]);
  expect(run(site, `plan-overrun v ${METADATA}`).status).toBe(0);
});

test('settle and a saved batch report the hidden overruns too', () => {
  const site = outage('100-0', false);
  const hidden = rewind(site, 2);
  // The third overrun of this outage has no next segment.
  expect(hidden).toHaveLength(2);
  site.saveBatch(`v ${METADATA}`);
  for (const line of [`settle v ${METADATA}`, 'settle v --plan batch.json']) {
    expect(run(site, `${line} --apply --yes`)).toMatchObject({ status: 1, hidden });
    expect(
      site
        .run(line)
        .stdout.match(/^\S+(?= +overrun, no seal$)/gm)
        ?.sort(),
    ).toEqual(hidden);
  }
});

test('finds a hidden overrun in preallocated files of one size, unless the copy has failed', () => {
  const site = new Site();
  const active = { seq: 0, start: 0, length: null };
  site.writeMetadata([active]);
  for (const host of site.hosts) {
    site.write(
      logPath(host, active),
      Buffer.concat([frames(0, host === 'n1' ? 6 : 5)], 100 * FRAME_BYTES),
    );
    site.write(logPath(host, { ...active, seq: 1, start: 5 }), frames(5, 6));
  }
  const copy = 'orders-r0-s0/malachi@n1';
  for (const inputs of ['v', REMOTE])
    expect(run(site, `plan-overrun ${inputs} ${METADATA}`)).toMatchObject({
      status: 1,
      hidden: [copy],
    });
  expect(run(site, `plan-overrun v ${METADATA} --failed ${copy}`).hidden).toEqual([]);
});

describe.each(['plan-overrun', 'settle', 'repair'])('the remedy of %s', (command) => {
  const commandsIn = (text: string): string[] => text.match(/(?<=^ {2}malachi ).*/gm) ?? [];

  test.each(command === 'repair' ? ['local'] : ['local', 'remote'])(
    'is only to omit --metadata if the Raft majority is newer (%s)',
    (access) => {
      const site = outage('206-0', true);
      const line = `${command} ${inputsOf(site, access)}`;
      const { stdout, stderr } = site.run(`${line} --metadata old.json`);
      const json = site.run(`${line} --metadata old.json --json`).stdout;
      expect(stdout + stderr + json).not.toMatch(/metadata --url|--trust-metadata/);
      expect(commandsIn(stderr)).toEqual([line]);
      expect(site.run(`${line} --json`).stdout).not.toContain('EMETADATA');
    },
  );

  test.each(['206-0', '100-0'])('is one fetch from a real host without Raft state (%s)', (name) => {
    const site = outage(name, false);
    if (name === '100-0') rewind(site, 2);
    else site.move('old.json', 'metadata.json');
    const { stdout, stderr } = site.run(`${command} v ${METADATA}`);
    const output = stdout + stderr;
    expect(output.match(/metadata --url.*\n.*/g)).toEqual([
      expect.stringMatching(`//n\\d:4041 --out metadata.json\n  malachi ${command} v ${METADATA}$`),
    ]);
    expect(output).not.toContain('--trust-metadata');
    site.move('current.json', 'metadata.json');
    expect(site.run(`${command} v ${METADATA} --json`).stdout).not.toContain('EMETADATA');
  });
});

test('the suggested diagnosis names its plan if the directory is not writable', async () => {
  const site = outage('200-0', true);
  const symbolicLink = (_: string, path: string): never => {
    throw new StorageError('EACCES', path, `${path}: permission denied`);
  };
  const line = ['diagnose', site.at('v'), '--plan-out', site.at('plan.json')];
  const { exitCode, stderr } = await runInProcess(line, { ...nodeDisk, symbolicLink });
  expect(exitCode).toBe(3);
  expect(stderr).toMatch(/cannot write the plan .*plan\.json: .*EACCES.*--plan-out/);
});

test('a newer Raft minority leads only to a new snapshot, in text and JSON', () => {
  const site = outage('100-0', true);
  for (const host of ['n2', 'n3', 'n4', 'n5']) site.remove(`v/${host}/ra`);
  rewind(site, 2);
  const [text, json] = ['', ' --json'].map((flag) => {
    const { stdout, stderr } = site.run(`settle v ${METADATA}${flag}`);
    return stdout + stderr;
  });
  expect(text?.match(/metadata --url/g)).toHaveLength(1);
  expect(`${text}${json}`).not.toMatch(/(omit|without)\s--metadata|--trust-metadata/i);
});

test('offers --trust-metadata if the newer segment on one node can be a leftover', () => {
  const site = new Site();
  const active = { seq: 0, start: 0, length: null };
  site.writeMetadata([active]);
  site.write(logPath('n3', active), frames(0, 60));
  site.write(logPath('n3', { ...active, seq: 1, start: 10 }), frames(10, 12, 'stored', 1));
  const { stderr } = site.run(`settle v/n3 ${METADATA} --partial`);
  const override = String(/malachi (.* --trust-metadata .*)/.exec(stderr)?.[1]);
  expect(JSON.parse(site.run(`${override} --json`).stdout)).toMatchObject({ errors: [] });
});
