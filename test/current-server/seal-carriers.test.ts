/* Sends a seal with every field set, and offsets beyond 2^53, through everything that stores or transmits one. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sealOf, type Seal } from '../../src/control-plane/seal.js';
import type { Snapshot } from '../../src/control-plane/snapshot.js';
import { parseOverrunPlan } from '../../src/documents/overrun-plan-document.js';
import { readSettlingMarker, writeIntentMarker } from '../../src/engine/commit/intent-markers.js';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { fileStem } from '../../src/format/layout/names.js';
import { nodeDisk, readSnapshot, runToEnd, sealAtSteps, SealedOverrun } from '../../src/index.js';
import { savedSeal } from '../../src/policy/overruns/select-copies.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { NODES, jsonText, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { runInOneProcess } from '../helpers/gate/site.js';

const START = 2n ** 53n + 1n;
const END = START + 3n;
const SKIPPED = 2n ** 40n;
const S0 = 't-r0-s0';

function frames(records: number): Buffer {
  const frameAt = (_: unknown, at: number) =>
    encodeFrame({
      offset: START + BigInt(at),
      timestamp: 1n,
      key: null,
      value: Buffer.from('value'),
      headers: [],
    });
  return Buffer.concat(Array.from({ length: records }, frameAt));
}

const SEAL: Required<Seal> = {
  startOffset: START,
  endOffset: END,
  byteSize: BigInt(frames(3).length),
  lost: [{ from: END, count: SKIPPED, bound: 'upper_bound' }],
};

function snapshotText(lost: unknown = SEAL.lost): string {
  const seal = { start_offset: START, length: 3n + SKIPPED, byte_size: SEAL.byteSize, lost };
  return jsonText(topicJson('t', [sealedJson(0, seal)]));
}

function merged(...texts: string[]): Snapshot {
  return readSnapshot(texts.map((text, at) => ({ name: `${at}.json`, text })));
}

function sealIn({ segments: [entry] }: Snapshot): Seal | null {
  return entry?.state === 'sealed' ? sealOf(entry) : null;
}

/** Three nodes, of which n3 has two records beyond the seal. */
function cluster() {
  const cwd = tempDirectory();
  const directoryOf = (host: string) => join(cwd, 'v', host, 'log', S0);
  for (const [host, records] of Object.entries({ n1: 3, n2: 3, n3: 5 })) {
    mkdirSync(directoryOf(host), { recursive: true });
    writeFileSync(join(directoryOf(host), `${fileStem(START)}.log`), frames(records));
  }
  writeFileSync(join(cwd, 'm.json'), snapshotText());
  return { cwd, directoryOf, run: (line: string) => runInOneProcess(line.split(' '), cwd) };
}

function sealsInBatch(text: string): Seal[] {
  const { actions, overruns = [] } = parseOverrunPlan({ name: 'batch.json', text });
  return [...actions, ...overruns].map(savedSeal);
}

describe('a snapshot', () => {
  test.each([
    ['alone', [snapshotText()]],
    ['before one that omits the loss', [snapshotText(), snapshotText(null)]],
    ['after one that omits the loss', [snapshotText([]), snapshotText()]],
  ])('carries the seal %s', (_, texts) => {
    expect(sealIn(merged(...texts))).toEqual(SEAL);
  });

  test('is not merged with one that has other lost offsets', () => {
    const other = snapshotText([{ from: START, count: 1, bound: 'exact' }]);
    expect(() => merged(snapshotText(), other)).toThrow(S0);
  });

  test.each<[string, [bigint, bigint][], string]>([
    ['starts before the segment', [[START - 1n, 1n]], '0/from'],
    ['starts after the segment', [[END + SKIPPED, 1n]], '0/from'],
    ['ends after the segment', [[END, SKIPPED + 1n]], '0/count'],
    ['is empty', [[END, 0n]], '0/count'],
    [
      'touches the previous one',
      [
        [START, 1n],
        [START + 1n, 1n],
      ],
      '1/from',
    ],
  ])('is invalid if a stretch %s', (_, stretches, place) => {
    const lost = stretches.map(([from, count]) => ({ from, count, bound: 'exact' }));
    expect(() => merged(snapshotText(lost))).toThrow(`/lost/${place}`);
  });
});

test.each(['volumes', 'agents', 'inventories'])('a batch from %s carries the seal', (source) => {
  const { cwd, run } = cluster();
  const targetOf = (host: string): string => {
    if (source === 'volumes') return `v/${host}`;
    if (source === 'agents') return `${host}:${cwd}/v/${host}`;
    const { stdout } = run(`inventory --node malachi@${host}=v/${host}`);
    writeFileSync(join(cwd, `${host}.json`), stdout);
    return `--inventory ${host}.json`;
  };
  const targets = ['n1', 'n2', 'n3'].map(targetOf).join(' ');

  const { stdout } = run(`plan-overrun ${targets} --metadata m.json --json`);

  expect(sealsInBatch(stdout)).toEqual([SEAL, SEAL]);
  expect(schemaViolations(stdout)).toEqual([]);
});

test('an agent settles a copy to the seal of a saved batch, and returns that seal', () => {
  const { cwd, run } = cluster();
  writeFileSync(join(cwd, 'batch.json'), run('plan-overrun v --metadata m.json --json').stdout);

  const { status, stdout } = run(`settle n3:${cwd}/v/n3 --plan batch.json --apply --json`);

  expect(status).toBe(0);
  expect(stdout.replace(/\s/g, '')).toContain(
    `"end_offset":${END},"lost":${jsonText(SEAL.lost)},"outcome":"trimmed"`,
  );
  expect(schemaViolations(stdout)).toEqual([]);
});

test('the text has the exact offsets, and its command exports the records beyond the seal', () => {
  const { cwd, run } = cluster();
  const offsets = new RegExp(`${START} +${END} `);
  expect(run('plan-overrun v --metadata m.json').stdout).toMatch(offsets);

  const { stdout } = run('settle v --metadata m.json --apply');
  run(/malachi (salvage .*)/.exec(stdout)?.[1] ?? '');

  expect(stdout).toMatch(offsets);
  const exported = readFileSync(join(cwd, `${S0}.ndjson`), 'utf8');
  expect(exported.match(/(?<="offset":)\d+/g)).toEqual([`${END}`, `${END + 1n}`]);
});

// A resumed settle takes the lost offsets from the metadata or the batch again.
test('a plan truncates at the seal, and saves the records beyond it with their exact offsets', () => {
  const { cwd, directoryOf, run } = cluster();
  run('diagnose v --metadata m.json --plan-out plan.json');

  expect(run('apply plan.json v --apply --yes').stdout).toContain('Applied plan');

  expect(readFileSync(join(directoryOf('n3'), `${fileStem(START)}.log`))).toEqual(frames(3));
  const saved = readFileSync(join(cwd, 'plan.json.discarded'), 'utf8');
  expect(saved.match(/(?<="offset":)\d+/g)).toEqual([`${END}`, `${END + 1n}`]);
});

test.each(['diagnose', 'compare', 'repair', 'report'])(
  'the JSON of %s has the lost offsets',
  (command) => {
    const { stdout } = cluster().run(`${command} v --metadata m.json --json`);

    expect(stdout.replace(/\s/g, '')).toContain(`"lost":${jsonText(SEAL.lost)}`);
    expect(schemaViolations(stdout)).toEqual([]);
  },
);

test.each(['diagnose', 'report --format markdown --out -', 'report --format html --out -'])(
  '%s prints the exact offsets beyond the seal',
  (command) => {
    const { stdout } = cluster().run(`${command} v --metadata m.json`);
    expect(stdout.replace(/\s+/g, ' ')).toContain(`2 records (offsets ${END} to ${END + 1n})`);
  },
);

test('an intent marker identifies the seal by the end of its records', () => {
  const directory = tempDirectory();
  writeIntentMarker(nodeDisk, directory, { operation: 'settle', seal: SEAL, changes: [] }, null);

  const { lost: _, ...identity } = SEAL;
  expect(readSettlingMarker(nodeDisk, directory)).toMatchObject(identity);
});

test.each([
  ['start', END],
  ['end', END + SKIPPED],
])('the library truncates where the lost offsets start, given their %s', (_, endOffset) => {
  const { cwd, directoryOf } = cluster();
  const replica = NODES[2] ?? '';
  const key = { segment: { topic: 't', range: 0n, segment: 0n }, replica };
  const place = {
    replica,
    segment: S0,
    logRoot: join(cwd, 'v/n3/log'),
    directory: directoryOf('n3'),
  };
  const copy = { ...place, seal: { ...SEAL, endOffset }, plannedBytes: null };

  const actions = SealedOverrun.plan(merged(snapshotText()), [key], 1);
  const options = { apply: true, dropRot: false, quarantine: join(cwd, 'q') };
  const result = runToEnd(sealAtSteps(nodeDisk, copy, options));

  expect(actions).toMatchObject([{ endOffset: END }]);
  expect(result).toMatchObject({ outcome: 'trimmed', endOffset: END, lost: SEAL.lost });
  expect(readFileSync(join(place.directory, `${fileStem(START)}.log`))).toEqual(frames(3));
});
