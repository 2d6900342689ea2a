import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import {
  putBackAfterRestore,
  type KeptCopy,
} from '../../../src/operations/restore/next-diagnosis.js';
import { SEALED } from '../../helpers/gate/hazards.js';
import { Site } from '../../helpers/gate/site.js';

const CALL = { name: 'restore', operands: ['q'], options: [{ flag: '--node', value: 'n1=log' }] };

function kept(entry: string, path: string, metadata: string[] = []): KeptCopy {
  const sources = { replicas: ['n1=/log'], donors: [], metadata };
  const segment = path.replace(/.*\//, '');
  return { entry, runId: 'run', node: 'n1', segment, directory: `/log/${path}`, sources };
}

function commandsFor(...copies: KeptCopy[]): readonly string[] {
  return putBackAfterRestore(nodeDisk, CALL, copies, { targetPaths: [], isRemote: false }).commands;
}

test('each shard gets its own repair, with all the entries of its segments', () => {
  const commands = commandsFor(
    kept('e1', 'shard_0/a'),
    kept('e2', 'shard_1/b'),
    kept('e3', 'shard_0/a'),
  );

  expect(commands).toEqual([
    'malachi repair --node n1=log --segment a --donor e1 --donor e3 --shard 0 --max-mend 1 --apply',
    'malachi repair --node n1=log --segment b --donor e2 --shard 1 --max-mend 1 --apply',
  ]);
});

function twoSnapshots(): [string, string] {
  const site = new Site();
  site.writeMetadata([SEALED]);
  site.write('other.json', site.read('metadata.json'));
  return [site.at('metadata.json'), site.at('other.json')];
}

test('one plan gets the snapshots of all runs', () => {
  const [newer, older] = twoSnapshots();
  const copies = [kept('e1', 'a', [newer]), kept('e2', 'b', [older])];

  const { commands } = putBackAfterRestore(nodeDisk, CALL, copies, {
    targetPaths: [],
    isRemote: true,
  });

  expect(commands).toEqual([
    expect.stringContaining(
      `--metadata ${newer} --metadata ${older} --donor e1 --donor e2 --plan-out`,
    ),
    expect.stringMatching(/^malachi apply /),
  ]);
});

test("a plan omits an older run's snapshot that contradicts the newer one", () => {
  const site = new Site();
  site.writeMetadata([{ ...SEALED, length: null }]);
  site.move('metadata.json', 'old.json');
  site.writeMetadata([SEALED]);
  const copies = [
    { ...kept('e1', 'a', [site.at('old.json')]), runId: '20260101-120000-ffffff' },
    { ...kept('e2', 'b', [site.at('metadata.json')]), runId: '20260102-120000-000000' },
  ];

  const { commands } = putBackAfterRestore(nodeDisk, CALL, copies, {
    targetPaths: [],
    isRemote: true,
  });

  expect(commands[0]?.match(/\w+\.json(?= --)/g)).toEqual(['metadata.json']);
});

test.each(['newer', 'older'])(
  'a plan has a placeholder beside the other snapshot if the %s one is gone',
  (gone) => {
    const [present] = twoSnapshots();
    const paths = gone === 'newer' ? ['/gone.json', present] : [present, '/gone.json'];
    const copies = paths.map((path, at) => kept(`e${at}`, `s${at}`, [path]));

    const { commands } = putBackAfterRestore(nodeDisk, CALL, copies, {
      targetPaths: [],
      isRemote: true,
    });

    expect(commands[0]).toContain('--metadata SNAPSHOT');
    expect(commands[0]).toContain(`--metadata ${present}`);
  },
);

test('each segment is repaired with the snapshot of its newest run', () => {
  const [newer, older] = twoSnapshots();

  const commands = commandsFor(
    kept('e1', 'a', [newer]),
    kept('e2', 'b', [older]),
    kept('e3', 'a', [older]),
  );

  expect(commands).toEqual([
    expect.stringContaining('metadata.json --segment a --donor e1 --donor e3 '),
    expect.stringContaining('other.json --segment b --donor e2 '),
  ]);
});
