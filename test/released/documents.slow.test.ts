import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readPlan } from '../../src/index.js';
import { unpackOutage } from '../helpers/advice/real-outages.js';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { activeJson, topicJson } from '../helpers/clusters/snapshots.js';
import { resetTimes } from '../helpers/disk/crash-states.js';
import { tempCopy } from '../helpers/disk/temp.js';

// For each format: the commit that introduced it, followed by the releases.
// A release is omitted if it wrote the same bytes as an earlier one, and so has no recording.
const BATCHES = [
  '3aad730',
  'a24dc02',
  '00fbef0',
  '0b24f10',
  '0ad1c2e',
  '82c7f2fc',
  '07433049',
  '2dad2622',
  '4bbea59b',
  'd0677d24',
  'ac6370ce',
  'b8c38239',
  'd661a8a7',
];
const SIZES = [...BATCHES, 'e2e5bbf4', '6f418982', '2059760c', 'b78501cc', '3eecea49'];
const RECORDS = [
  '964bf3d',
  '00fbef0',
  '0b24f10',
  '0ad1c2e',
  '82c7f2fc',
  '07433049',
  '2dad2622',
  '4bbea59b',
  'd0677d24',
  'ac6370ce',
  'b8c38239',
  'e2e5bbf4',
  '6f418982',
  '2059760c',
  'b78501cc',
  '3eecea49',
  'd661a8a7',
];
const STATES = [
  ['f1a6d56', '2026-12-19T00:34'],
  ['00fbef0', '2026-12-19T00:34'],
  ['0b24f10', '2026-12-25T11:00'],
  ['0ad1c2e', '2026-12-26T08'],
  ['82c7f2fc', '2026-12-26T20'],
  ['07433049', '2026-12-27T20'],
  ['2dad2622', '2026-12-29T05'],
  ['4bbea59b', '2026-12-29T18'],
  ['d0677d24', '2026-12-31T01'],
  ['ac6370ce', '2026-12-31T08'],
  ['b8c38239', '2027-01-01T04'],
  ['e2e5bbf4', '2027-01-02T02'],
  ['6f418982', '2027-01-02T15'],
  ['2059760c', '2027-01-03T13'],
  ['b78501cc', '2027-01-04T16'],
  ['3eecea49', '2027-01-05T13'],
  ['d661a8a7', '2027-01-09T00'],
];

const nodes = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const metadata = ['--metadata', 'metadata.json'];

/** Copies the saved documents and the cluster they describe to a temporary directory. */
function prepareCluster(): string {
  const cwd = tempCopy(join(fixtures, 'incident'));
  cpSync(join(fixtures, 'released', 'documents'), cwd, { recursive: true });
  return cwd;
}

interface Segments {
  readonly segments: readonly { readonly segment: string; readonly verdict: string }[];
}

function runJson<T>(cwd: string, ...args: string[]): T {
  const { stdout, stderr } = malachi([...args, '--json'], { cwd });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as T;
}

test.each(SIZES)('plans the same from an inventory of %s as from the log directories', (commit) => {
  const cwd = prepareCluster();
  const plan = (...given: string[]) =>
    runJson<{ actions: object[] }>(cwd, 'plan-overrun', ...metadata, ...given);
  const direct = plan(...nodes);
  // An inventory has no bytes to sample.
  const actions = direct.actions.map((action) => ({ ...action, after_seal: 'unknown' }));
  expect(plan('--inventory', `${commit}-inventory.json`)).toEqual({ ...direct, actions });
});

test.each(BATCHES)('applies a plan saved by %s', (commit) => {
  const cwd = prepareCluster();
  const args = ['settle', '--plan', `${commit}-plan.json`, ...nodes, '--apply', '--yes'];
  const { results } = runJson<{ results: { segment: string; outcome: string }[] }>(cwd, ...args);
  expect(results.map(({ segment, outcome }) => [segment, outcome])).toEqual([
    ['orders-r0-s1', 'trimmed'],
    ['orders-r0-s3', 'fenced'],
  ]);
});

test.each(['ac6370ce', 'b8c38239', 'd661a8a7'])(
  'applies a batch with fenced followers, saved by %s',
  (commit) => {
    const cwd = prepareCluster();
    const batch = `${commit}-blocked-plan.json`;
    expect(JSON.parse(readFileSync(join(cwd, batch), 'utf8'))).toHaveProperty('fenced_followers');
    const exchanged = ['--node', 'malachi@n1=n2', '--node', 'malachi@n2=n1'];
    expect(runJson(cwd, 'settle', '--plan', batch, ...exchanged, '--apply', '--yes')).toMatchObject(
      {
        results: [{ segment: 'orders-r0-s3', outcome: 'fenced' }],
        fenced_followers: [{ replica: 'malachi@n2', segment: 'orders-r0-s7' }],
        errors: [],
      },
    );
  },
);

test.each(['b8c38239', 'd661a8a7'])(
  'repeats the exceeded seals of a batch saved by %s',
  (commit) => {
    const cwd = prepareCluster();
    for (const node of ['n1', 'n2'])
      cpSync(join(cwd, 'n3/orders-r0-s1'), join(cwd, node, 'orders-r0-s1'), { recursive: true });
    expect(
      runJson(cwd, 'settle', '--plan', `${commit}-exceeded-plan.json`, ...nodes),
    ).toMatchObject({
      exceeded_seals: ['orders-r0-s1'],
      errors: [],
    });
  },
);

test.each(['3eecea49', 'd661a8a7'])(
  'reads the exceeded seals of a plan saved by %s',
  async (commit) => {
    const plan = await readPlan(
      join(fixtures, `released/documents/${commit}-exceeded-cluster-plan.json`),
    );
    expect(plan.exceededSeals).toEqual(['orders-r0-s1']);
  },
);

test.each(['3eecea49', 'd661a8a7'])(
  'reports a folder that the sweep would delete from an inventory of %s',
  (commit) => {
    const inventory = ['--inventory', `${commit}-other-contents-records.json`];
    expect(
      runJson(prepareCluster(), 'diagnose', ...metadata, ...inventory, 'n2', 'n3'),
    ).toMatchObject({
      unlisted_folders: { length: 1 },
    });
  },
);

describe('the inventories that d661a8a7 took of a faulty node', () => {
  const peers = ['--node', 'malachi@n2=n2', '--node', 'malachi@n3=n3'];
  const read = <T>(command: string, kind = 'records') =>
    runJson<T>(
      prepareCluster(),
      command,
      ...metadata,
      '--inventory',
      `d661a8a7-faulty-${kind}.json`,
      ...peers,
    );

  test.each(['inventory', 'records'])('show the size and the fault of a batch file: %s', (kind) => {
    expect(read<{ short: object[] }>('plan-overrun', kind).short).toContainEqual({
      replica: 'malachi@n1',
      segment: 'orders-r0-s2',
      recorded_bytes: 2220,
      stored_bytes: 0,
      file_bytes: 931,
      file_fault: 'torn',
    });
  });

  test('show that a bad sector may hide records beyond a seal', () => {
    expect(read('plan-overrun')).toMatchObject({
      exceeded_seals: ['orders-r0-s1'],
      undecided_seals: [{ segment: 'orders-r0-s1', cause: 'unreadable' }],
    });
  });

  test('show a backup with other records than its sealed segment', () => {
    expect(read('compare')).toMatchObject({
      stray_files: [{ segment: 'orders-r0-s0', may_have_records: true }],
    });
  });

  test('show a log file that was moved into a subdirectory', () => {
    const { steps } = read<{ steps: object[] }>('diagnose');
    expect(JSON.stringify(steps)).toContain(
      'orders-r0-s7/moved/00000000000000000190.log may have records of orders-r0-s7',
    );
  });
});

describe('settle, with a document of d661a8a7,', () => {
  function settleNode(cwd: string, node: string, ...source: string[]) {
    const args = ['settle', '--node', `malachi@${node}=${node}`, ...source, '--json'];
    const { status, stdout, stderr } = malachi(args, { cwd });
    expect(stdout, stderr).not.toBe('');
    return { status, stderr, result: JSON.parse(stdout) as unknown };
  }

  describe.each([
    ['batch', ['--plan', 'd661a8a7-held-plan.json']],
    ['comparison', ['--metadata', 'd661a8a7-held-comparison.json', '--partial']],
  ])('from a %s', (_kind, source) => {
    test('warns of a legal hold', () => {
      expect(settleNode(prepareCluster(), 'n3', ...source)).toMatchObject({
        stderr: expect.stringContaining('topic orders is under legal hold') as string,
        result: { results: [{ segment: 'orders-r0-s1', outcome: 'trimmed' }] },
      });
    });

    test('refuses a seal with an unreadable time that no copy confirms', () => {
      const cwd = prepareCluster();
      // The start of the next segment would confirm the seal.
      rmSync(join(cwd, 'n3/orders-r0-s2'), { recursive: true });
      expect(settleNode(cwd, 'n3', ...source)).toMatchObject({
        status: 4,
        stderr: expect.stringMatching(/sealed_at in the \w+ is unreadable/) as string,
        result: { results: [{ segment: 'orders-r0-s1', outcome: 'refused' }] },
      });
    });
  });

  test('reports a segment that had rolled since the snapshot of the batch', () => {
    expect(settleNode(prepareCluster(), 'n3', '--plan', 'd661a8a7-rolled-plan.json')).toMatchObject(
      {
        status: 1,
        result: { errors: [{ path: 'orders-r0-s6', code: 'EMETADATA' }] },
      },
    );
  });

  test('reports an overrun that the batch has skipped', () => {
    expect(
      settleNode(prepareCluster(), 'n3', '--plan', 'd661a8a7-skipped-plan.json'),
    ).toMatchObject({
      status: 1,
      result: {
        results: [],
        unresolved_copies: [{ replica: 'malachi@n3', segment: 'orders-r0-s1', finding: 'overrun' }],
      },
    });
  });

  test('ignores an overrun outside the selected segments of the batch', () => {
    const source = ['--plan', 'd661a8a7-skipped-plan.json', ...metadata];
    expect(settleNode(prepareCluster(), 'n1', ...source)).toMatchObject({
      status: 0,
      result: { results: [], skipped_overruns: 0 },
    });
  });

  test.each([
    ['refuses an exceeded seal that records showed', 'exceeded'],
    ['refuses a record beyond a seal that only sizes put in doubt', 'undecided'],
  ])('%s', (_behaviour, batch) => {
    const { result } = settleNode(prepareCluster(), 'n3', '--plan', `d661a8a7-${batch}-plan.json`);
    expect(result).toMatchObject({
      exceeded_seals: ['orders-r0-s1'],
      results: [{ segment: 'orders-r0-s1', outcome: 'refused' }],
    });
  });
});

test('repeats the hidden overruns of a batch saved by 2059760c', () => {
  const cwd = prepareCluster();
  expect(runJson(cwd, 'settle', '--plan', '2059760c-hidden-plan.json', ...nodes)).toMatchObject({
    results: [],
    hidden_overruns: [{ replica: 'malachi@n3', segment: 'orders-r0-s1' }],
  });
});

test.each([
  ['batch', 'b8c38239', ['--plan', 'b8c38239-minority-plan.json']],
  ['snapshot', 'b8c38239', ['--metadata', 'b8c38239-minority-metadata.json', '--partial']],
  ['snapshot', 'e2e5bbf4', ['--metadata', 'e2e5bbf4-minority-metadata.json', '--partial']],
  ['snapshot', '6f418982', ['--metadata', '6f418982-minority-metadata.json', '--partial']],
  ['snapshot', '2059760c', ['--metadata', '2059760c-minority-metadata.json', '--partial']],
  ['snapshot', 'b78501cc', ['--metadata', 'b78501cc-minority-metadata.json', '--partial']],
  ['snapshot', '3eecea49', ['--metadata', '3eecea49-minority-metadata.json', '--partial']],
  ['snapshot', 'd661a8a7', ['--metadata', 'd661a8a7-minority-metadata.json', '--partial']],
])(
  'reports unverified copies from a %s that %s saved from a minority',
  (_kind, _commit, source) => {
    const cwd = prepareCluster();
    unpackOutage('108-1', cwd, false);
    expect(runJson(cwd, 'settle', 'v/n1', ...source)).toMatchObject({
      metadata_from_minority: true,
      unverified_copies: { length: 5 },
    });
  },
);

test.each(['b8c38239', 'e2e5bbf4', '6f418982', '2059760c', 'b78501cc', '3eecea49', 'd661a8a7'])(
  'reads an expired consumer position from a snapshot and a plan of %s',
  (commit) => {
    const cwd = prepareCluster();
    unpackOutage('expired-ranges/refilled-range', cwd, false);
    const position = { consumer_groups: [{ group: 'billing', committed: 20, expired: true }] };
    const snapshot = ['--metadata', `${commit}-expired-metadata.json`];
    expect(runJson(cwd, 'diagnose', 'v', ...snapshot)).toMatchObject(position);
    unpackOutage('expired-ranges/refilled-range', cwd, true);
    expect(runJson(cwd, 'apply', `${commit}-expired-cluster-plan.json`, 'v')).toMatchObject({
      plan: position,
    });
  },
);

test.each(['e2e5bbf4', 'd661a8a7'])(
  'applies a batch with expired segments, saved by %s',
  (commit) => {
    const cwd = prepareCluster();
    unpackOutage('302-0', cwd, true);
    const batch = `${commit}-outdated-plan.json`;
    expect(JSON.parse(readFileSync(join(cwd, batch), 'utf8'))).toHaveProperty('expired_segments');
    expect(runJson(cwd, 'settle', 'v', '--plan', batch, '--apply', '--yes')).toMatchObject({
      results: [{ segment: 'orders-r0-s1', outcome: 'trimmed' }],
      errors: [],
    });
  },
);

test.each(['e2e5bbf4', '6f418982', '2059760c', 'b78501cc', '3eecea49', 'd661a8a7'])(
  'compares an empty sealed file in an inventory of %s like the file itself',
  (commit) => {
    const cwd = prepareCluster();
    const inventory = `${commit}-empty-sealed-records.json`;
    expect(readFileSync(join(cwd, inventory), 'utf8')).toContain('"tail":{"sealed":true');
    truncateSync(join(cwd, 'n1/orders-r0-s0/00000000000000000000.log'));
    const firstSegment = (...given: string[]) =>
      runJson<Segments>(cwd, 'compare', ...metadata, ...given).segments[0];
    expect(firstSegment('--inventory', inventory, 'n2', 'n3')).toMatchObject({
      segment: 'orders-r0-s0',
      verdict: firstSegment(...nodes)?.verdict,
    });
  },
);

test.each([
  ['differs from the live copy', '6f418982-saved-copy', /"differs_from_live":true/],
  ['differs from the live copy', '2059760c-saved-copy', /"differs_from_live":true/],
  ['differs from the live copy', 'b78501cc-saved-copy', /"differs_from_live":true/],
  ['differs from the live copy', '3eecea49-saved-copy', /"differs_from_live":true/],
  ['differs from the live copy', 'd661a8a7-saved-copy', /"differs_from_live":true/],
  ['has a corrupt tail', '2059760c-saved-tail', /"extends_live":true.*"frames":\{"end":4,/],
  ['has a corrupt tail', 'b78501cc-saved-tail', /"extends_live":true.*"frames":\{"end":4,/],
  ['has a corrupt tail', '3eecea49-saved-tail', /"extends_live":true.*"frames":\{"end":4,/],
  ['has a corrupt tail', 'd661a8a7-saved-tail', /"extends_live":true.*"frames":\{"end":4,/],
])('reports a saved copy that %s in the inventory %s', (_finding, name, keys) => {
  const cwd = prepareCluster();
  const inventory = `${name}-records.json`;
  expect(readFileSync(join(cwd, inventory), 'utf8')).toMatch(keys);
  const active = {
    ...activeJson(0),
    start_offset: 0,
    primary: 'malachi@n1',
    replica_set: ['malachi@n1'],
  };
  writeFileSync(join(cwd, 'metadata.json'), JSON.stringify(topicJson('events', [active])));
  expect(runJson(cwd, 'compare', ...metadata, '--inventory', inventory)).toMatchObject({
    stray_files: [{ may_have_records: true }],
    errors: [{ code: 'EROTATED' }],
  });
});

test.each(['6f418982', '3eecea49'])(
  'reads a comparison of %s as a snapshot, with its times',
  (commit) => {
    const cwd = prepareCluster();
    unpackOutage('302-0', cwd, false);
    const snapshot = `${commit}-outdated-comparison.json`;
    const text = readFileSync(join(cwd, snapshot), 'utf8');
    expect(text).toMatch(/"opened_at": \d+,\s+"sealed_at": \d+/);
    const { topics } = JSON.parse(text) as { topics: unknown };
    expect(runJson(cwd, 'compare', 'v', '--metadata', snapshot)).toMatchObject({ topics });
  },
);

test('reads a comparison of 2059760c as a snapshot, with the upper bounds of its seal times', () => {
  const cwd = prepareCluster();
  const snapshot = '2059760c-zoneless-comparison.json';
  const text = readFileSync(join(cwd, snapshot), 'utf8');
  expect(text).toContain('"sealed_before": 1700043200000');
  const { topics } = JSON.parse(text) as { topics: unknown };
  expect(runJson(cwd, 'compare', ...nodes, '--metadata', snapshot)).toMatchObject({ topics });
});

test.each(RECORDS)('compares a record inventory of %s like the log directories', (commit) => {
  const cwd = prepareCluster();
  const verdicts = (...given: string[]) =>
    runJson<Segments>(cwd, 'compare', ...metadata, ...given).segments.map((one) => one.verdict);
  const found = verdicts('--inventory', `${commit}-records.json`);
  expect(found).toHaveLength(8);
  expect(found).toEqual(verdicts(...nodes));
});

test.each(STATES)('resumes a scrub from a state file of %s', (commit, writtenAt) => {
  const cwd = prepareCluster();
  // scrub waits five seconds before it reports a copy that has just changed.
  resetTimes(cwd);
  const args = [
    'scrub',
    '--node',
    'malachi@n2=n2',
    ...metadata,
    '--state',
    `${commit}-scrub.state`,
  ];
  const { findings } = runJson<{ findings: { kind: string; first_seen: string }[] }>(cwd, ...args);
  const rot = findings.find(({ kind }) => kind === 'rot');
  expect(rot?.first_seen).toContain(writtenAt);
});

const SINCE_METADATA = [
  '0b24f10',
  '0ad1c2e',
  '82c7f2fc',
  '07433049',
  '2dad2622',
  '4bbea59b',
  'd0677d24',
  'ac6370ce',
  'b8c38239',
  'e2e5bbf4',
  '6f418982',
  '2059760c',
  'b78501cc',
  '3eecea49',
  'd661a8a7',
];

test.each(SINCE_METADATA)('reads a metadata file saved by %s', (commit) => {
  const cwd = prepareCluster();
  const compare = (file: string) =>
    runJson<Segments>(cwd, 'compare', '--metadata', file, ...nodes).segments;
  const segments = compare(`${commit}-metadata.json`);
  expect(segments).toHaveLength(8);
  expect(segments).toEqual(compare('metadata.json'));
});

test.each(['0b24f10'])(
  'replaces placeholders of every size written by %s from a donor',
  (commit) => {
    const cwd = tempCopy(join(fixtures, 'released', commit, 'placeholders'));
    const cluster = ['--node', 'malachi@n1=filled', ...metadata];
    const log = (root: string) =>
      readFileSync(join(cwd, root, 'events-r0-s0/00000000000000000000.log'));
    expect(log('filled')).not.toEqual(log('original'));
    expect(malachi(['diagnose', ...cluster], { cwd }).status).toBe(0);
    const repair = ['repair', ...cluster, '--donor', 'original', '--apply', '--yes'];
    expect(malachi(repair, { cwd }).status).toBe(0);
    expect(log('filled')).toEqual(log('original'));
  },
);
