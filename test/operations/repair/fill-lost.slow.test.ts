import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { rotIn, writeSealed, type LogSpec } from '../../helpers/clusters/repair-files.js';
import { activeCluster } from '../../helpers/operations/active-cluster.js';

const lacking = (...offsets: number[]): LogSpec[] => [
  {
    from: 0,
    to: 20,
    damage: (bytes) => offsets.reduce((file, offset) => rotIn(0, offset)(file), bytes),
  },
];
const FILL = ['--fill-lost', '--apply'];
const NAMES = ['n1', 'n2', 'n3'];

describe.each(['active', 'sealed'])('placeholders in a segment that is %s', (state) => {
  const cluster = () => {
    const made = activeCluster(lacking(3, 4, 11), lacking(2, 3, 4, 11), lacking(3, 4, 11, 12));
    if (state === 'sealed') writeSealed(made.place, 0, 20);
    return {
      ...made,
      logs: () => NAMES.map((node) => readFileSync(join(made.directory(node), logName(0)))),
    };
  };
  const piece = (place: string, from: number, to: number): string[] => {
    const path = join(place, `piece-${from}.log`);
    writeFileSync(path, frames(from, to));
    return ['--donor', path];
  };

  test('replace only the lost records and continue to be reported', () => {
    const { place, run, logs } = cluster();
    expect(run(['--apply']).outcomes).toEqual(['incomplete', 'incomplete', 'incomplete']);
    expect(run(FILL, ['n1', 'n2']).segment?.copies[0]?.reason).toContain('--without malachi@n3');
    expect(run(FILL)).toMatchObject({
      status: 0,
      outcomes: ['filled', 'filled', 'filled'],
      segment: {
        filled: [
          { first: 3, last: 4 },
          { first: 11, last: 11 },
        ],
        filled_records: 3,
        missing: [],
      },
    });
    for (const log of logs()) {
      for (const [from, to] of [
        [0, 3],
        [5, 11],
        [12, 20],
      ] as const)
        expect(log.indexOf(frames(from, to))).toBe(frames(0, from).length);
    }
    expect(run([])).toMatchObject({ status: 0, outcomes: ['whole', 'whole', 'whole'] });
    const given = [
      ...NAMES.flatMap((node) => ['--node', `malachi@${node}=${node}`]),
      '--metadata',
      'topics.json',
    ];
    for (const words of [
      ['inspect', ...NAMES],
      ['compare', ...given],
    ]) {
      const { status, stdout } = malachi(words, { cwd: place });
      expect(stdout.replace(/\s+/g, ' ')).toMatch(
        /replaced with 3 placeholders: offsets 3 to 4 of \S+ and offset 11 of/,
      );
      expect(status).toBe(0);
    }
  });

  test('are identical when each host writes them independently', () => {
    const [together, apart] = [cluster(), cluster()];
    together.run(FILL);
    const donors = [...piece(apart.place, 2, 3), ...piece(apart.place, 12, 13)];
    for (const node of NAMES) {
      const others = NAMES.flatMap((other) =>
        other === node ? [] : ['--without', `malachi@${other}`],
      );
      expect(apart.run([...FILL, ...donors, ...others], [node]).outcomes).toEqual(['filled']);
    }
    expect(apart.logs()).toEqual(together.logs());
  });

  test('are replaced individually when the real records are found', () => {
    const { place, run, logs } = cluster();
    run(FILL);
    for (const offset of [3, 11, 4])
      expect(run(['--apply', ...piece(place, offset, offset + 1)]).status).toBe(0);
    expect(logs()).toEqual(NAMES.map(() => frames(0, 20)));
  });
});

test('preserves the sealed size of a segment whose tail is lost on every replica', () => {
  const { place, run, directory } = activeCluster([{ from: 0, to: 9 }], [{ from: 0, to: 7 }], []);
  writeSealed(place, 0, 20);
  expect(run(FILL)).toMatchObject({ status: 0, segment: { filled_records: 11 } });
  expect(statSync(join(directory('n3'), logName(0))).size).toBe(frames(0, 20).length);
});
