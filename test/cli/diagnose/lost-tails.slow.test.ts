import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bin, malachi, parseResult } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { encodeIndex, logName } from '../../helpers/clusters/log-files.js';
import { activeCluster } from '../../helpers/operations/active-cluster.js';

const DIAGNOSE_ARGS = ['diagnose', '.', '--metadata', 'topics.json', '--json'];

/** Runs every step. Returns the first diagnosis and the exit code of the final check. */
function followSteps(cwd: string) {
  const result = parseResult<{ segments: object[]; steps: { kind: string; commands: string[] }[] }>(
    malachi(DIAGNOSE_ARGS, { cwd }).stdout,
  );
  const lines = result.steps.flatMap(({ commands }) => commands);
  const { status } = spawnSync(
    'sh',
    ['-c', [`malachi() { "$0" "${bin}" "$@"; }`, ...lines].join('\n'), process.execPath],
    { cwd },
  );
  return { result, status };
}

test('uses the sidecar index to report the records of a missing last file as lost', () => {
  const { place, directory } = activeCluster(...[1, 2, 3].map(() => [{ from: 0, to: 6 }]));
  writeFileSync(
    join(directory('n1'), logName(6, '.idx')),
    encodeIndex([
      { offset: 6n, position: 0n },
      { offset: 9n, position: 170n },
    ]),
  );
  expect(followSteps(place)).toMatchObject({
    result: { segments: [{ lost: [{ first: 6, last: 9 }] }] },
    status: 0,
  });
});

test.each([[[6]], [[5, 6]]])(
  'heals last records with one flipped bit each instead of truncating them: %j',
  (ends) => {
    const damage = (bytes: Buffer): Buffer => {
      for (const at of ends.map((end) => frames(0, end).length - 1))
        bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
      return bytes;
    };
    const { place, directory } = activeCluster(
      [{ from: 0, to: 6, damage }],
      [{ from: 0, to: 6 - ends.length }],
      [{ from: 0, to: 6 - ends.length }],
    );
    expect(followSteps(place).status).toBe(0);
    expect(readFileSync(join(directory('n3'), logName(0)))).toEqual(frames(0, 6));
  },
);
