import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import {
  putBackAfterRestore,
  type KeptCopy,
} from '../../../src/operations/restore/put-back-inputs.js';
import { renderCommand, type CommandCall } from '../../../src/policy/commands/command-call.js';
import { SEALED } from '../../helpers/gate/hazards.js';
import { Site } from '../../helpers/gate/site.js';

const CALL = { name: 'restore', operands: ['q'], options: [{ flag: '--node', value: 'n1=log' }] };

function kept(runId: string, path: string, metadata: string[] = []): KeptCopy {
  const sources = { replicas: ['n1=/log'], donors: [], metadata };
  const segment = path.replace(/.*\//, '');
  return {
    entry: `/q/${runId}.${segment}`,
    runId,
    node: 'n1',
    segment,
    directory: `/log/${path}`,
    sources,
  };
}

function putBackLines(
  call: CommandCall,
  copies: readonly KeptCopy[],
  place: Parameters<typeof putBackAfterRestore>[3],
): string[] {
  const { advice } = putBackAfterRestore(nodeDisk, call, copies, place);
  return advice?.commands.map(renderCommand) ?? [];
}

function commandsFor(...copies: KeptCopy[]): readonly string[] {
  return putBackLines(CALL, copies, { targetPaths: [], isRemote: false });
}

test('names the entries and the shard of a single segment', () => {
  expect(commandsFor(kept('r1', 'shard_1/a'), kept('r2', 'shard_1/a'))).toEqual([
    'malachi repair --node n1=log --segment a --donor /q/r1.a --donor /q/r2.a --shard 1 --quarantine /q --max-mend 1 --apply',
  ]);
});

test('names only the runs of several segments', () => {
  const copies = Array.from({ length: 1000 }, (_, at) =>
    kept(`r${at % 2}`, `shard_${at % 3}/s${at}`),
  );

  expect(commandsFor(...copies)).toEqual([
    'malachi repair --node n1=log --donor /q:r0 --donor /q:r1 --quarantine /q --max-mend 1000 --apply',
  ]);
});

test('repeats the targets and the override of the undo, but not its quarantines', () => {
  const call = {
    name: 'restore',
    operands: ['/q', 'clone'],
    options: [{ flag: '--assume-stopped' }],
  };
  const copy = { ...kept('r1', 'a'), entry: '/q/e', directory: '/clone/log/a' };

  const commands = putBackLines(call, [copy], {
    targetPaths: ['/q', '/clone'],
    isRemote: false,
  });

  expect(commands).toEqual([
    'malachi repair clone --segment a --donor /q/e --quarantine /q --max-mend 1 --assume-stopped --apply',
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
  const copies = [kept('r2', 'a', [newer]), kept('r1', 'b', [older])];

  const commands = putBackLines(CALL, copies, {
    targetPaths: [],
    isRemote: true,
  });

  expect(commands).toEqual([
    expect.stringContaining(
      `--metadata ${newer} --metadata ${older} --donor /q:r2 --donor /q:r1 --plan-out`,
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
    kept('20260101-120000-ffffff', 'a', [site.at('old.json')]),
    kept('20260102-120000-000000', 'b', [site.at('metadata.json')]),
  ];

  const commands = putBackLines(CALL, copies, {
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
    const copies = paths.map((path, at) => kept(`r${at}`, `s${at}`, [path]));

    const commands = putBackLines(CALL, copies, {
      targetPaths: [],
      isRemote: true,
    });

    expect(commands[0]).toContain('--metadata SNAPSHOT');
    expect(commands[0]).toContain(`--metadata ${present}`);
  },
);

test('runs with different snapshots get their own repairs', () => {
  const [newer, older] = twoSnapshots();

  expect(commandsFor(kept('r2', 'a', [newer]), kept('r1', 'b', [older]))).toEqual([
    expect.stringContaining(`--metadata ${newer} --segment a `),
    expect.stringContaining(`--metadata ${older} --segment b `),
  ]);
});

test('runs that changed one segment share a repair, with all their snapshots', () => {
  const [newer, older] = twoSnapshots();

  const commands = commandsFor(
    kept('r2', 'a', [newer]),
    kept('r1', 'b', [older]),
    kept('r1', 'a', [older]),
  );

  expect(commands).toEqual([
    expect.stringContaining(`--metadata ${newer} --metadata ${older} --donor /q:r2 --donor /q:r1 `),
  ]);
});
