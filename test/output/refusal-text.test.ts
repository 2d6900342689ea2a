import { expect, test } from 'vitest';
import { renderRefusals } from '../../src/output/refusal-text.js';
import { createStyle } from '../../src/output/style.js';
import type { WayOut } from '../../src/policy/metadata/remedies.js';

const style = createStyle({ noColorFlag: true, environment: {}, isTerminal: false }, 80);
const call = {
  name: 'settle',
  operands: ['v'],
  options: [{ flag: '--plan', value: 'b.json' }, { flag: '--apply' }],
};
const REFRESH = [
  'metadata --url http://n2:4041 --out metadata.json',
  'settle v --metadata metadata.json',
];
const TRUST = 'settle v --plan b.json --trust-metadata s0';

test.each<[WayOut[], string[]]>([
  [['own_state', 'own_state'], ['settle v']],
  [
    ['overrule', 'own_state'],
    ['settle v', TRUST],
  ],
  [['refresh'], [...REFRESH, TRUST]],
  [['own_state', 'overrule', 'upgrade', 'refresh'], REFRESH],
])('the refusals %j share one remedy', (ways, commands) => {
  const refusals = ways.map((wayOut, at) => ({
    segment: `s${at}`,
    finding: 'in doubt',
    wayOut,
    nodes: ['malachi@n2'],
  }));
  expect(renderRefusals(refusals, { call, style }).match(/(?<=^ {2}malachi ).*/gm)).toEqual(
    commands,
  );
});

test.each([
  [['malachi@n2', 'malachi@n3'], 'n3'],
  [['malachi@n2'], 'n2'],
])('with only the volume of n2 and the nodes %j, fetches from %s', (nodes, host) => {
  const options = [{ flag: '--node', value: 'malachi@n2=log' }];
  const refusal = { segment: 's0', finding: 'in doubt', wayOut: 'refresh', nodes } as const;
  expect(renderRefusals([refusal], { call: { name: 'settle', options }, style })).toContain(
    `http://${host}:4041`,
  );
});
