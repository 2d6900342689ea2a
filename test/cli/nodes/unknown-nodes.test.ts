import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempCopy } from '../../helpers/disk/temp.js';

let cwd = '';

beforeEach(() => {
  cwd = tempCopy(join(fixtures, 'incident'));
});

function nodes(...names: string[]): string[] {
  return names.flatMap((name) => ['--node', `${name}=${name.slice(-2)}`]);
}

const UNKNOWN_NODE_ERROR =
  'malachi: node "malachi.n3" is in no replica set of the metadata: its nodes are malachi@n1, malachi@n2, malachi@n3. If the name is wrong, correct it with --node NAME=DIR or in the cluster file';
const DONOR_HINT =
  '. If the node is a former replica, pass its log directory to repair with --donor';

test.each([
  ['repair', DONOR_HINT],
  ['diagnose', DONOR_HINT],
  ['report', DONOR_HINT, '--out', 'report.html'],
  ['settle', ''],
  ['plan-overrun', ''],
] as const)('%s rejects a node that is in no replica set', (command, hint, ...args) => {
  const given = [...args, ...nodes('malachi@n1', 'malachi@n2', 'malachi.n3')];
  expect(malachi([command, ...given, '--metadata', 'metadata.json'], { cwd })).toMatchObject({
    status: 2,
    stdout: '',
    stderr: `${UNKNOWN_NODE_ERROR}${hint}\n`,
  });
});

test.each(['repair', 'diagnose'])(
  '%s accepts an extra node, which may store other topics, if all replicas are given',
  (command) => {
    cpSync(join(cwd, 'n1'), join(cwd, 'n4'), { recursive: true });
    const given = nodes('malachi@n1', 'malachi@n2', 'malachi@n3', 'malachi@n4');
    const args = [command, ...given, '--metadata', 'metadata.json'];
    expect(malachi(args, { cwd }).status).toBe(1);
  },
);

test('uses a former replica as a donor', () => {
  const replicas = ['malachi@n2', 'malachi@n3'];
  const seal = { start_offset: 165, length: 15, byte_size: 1140 };
  const segment = sealedJson(6, { ...seal, primary: replicas[0], replica_set: replicas });
  writeFileSync(join(cwd, 'metadata.json'), jsonText(topicJson('orders', [segment])));
  for (const name of ['n2', 'n3']) {
    rmSync(join(cwd, name, 'orders-r0-s6'), { recursive: true, force: true });
  }
  const args = [...nodes(...replicas), '--metadata', 'metadata.json', '--segment', 'orders-r0-s6'];
  const { stdout } = malachi(['repair', ...args, '--donor', 'n1', '--json'], { cwd });
  const compared = malachi(['compare', ...nodes('malachi@n1'), ...args.slice(0, -2)], { cwd });
  const [, advice = ''] = /^ {2}malachi (diagnose .*)$/m.exec(compared.stdout) ?? [];
  // The snapshot lists only this segment, so it looks outdated.
  const plan = [...advice.split(' '), '--trust-metadata', 'orders-r0-s6', '--json'];
  expect(parseResult(malachi(plan, { cwd }).stdout)).toMatchObject({
    plan: {
      changes: replicas.map((node) => ({ node, segment: 'orders-r0-s6', copied_records: 15 })),
    },
  });
  const mended = { outcome: 'mended', taken: [{ from: 'n1', first: 165, last: 179, records: 15 }] };
  expect(parseResult(stdout)).toMatchObject({ segments: [{ copies: [mended, mended] }] });
});
