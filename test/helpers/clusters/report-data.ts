import type { CopyLine, Runbook, State } from '../../../src/report-viewer/data/diagnosis-model.js';
import type { DamageDetails } from '../../../src/report-viewer/data/file-model.js';
import type {
  CopyDetails,
  Overview,
  SegmentDetails,
  SegmentRow,
} from '../../../src/report-viewer/data/model.js';
import { itemAt } from '../../../src/basics/lists.js';
import { DataBlocks, type DataBlock } from '../../../src/output/html/data-blocks.js';
import { randomFrom } from '../records/random.js';

const SEGMENT_STATES: readonly State[] = [
  { word: 'lost', tone: 'lost', meaning: 'Records of it are whole in no copy that was given.' },
  {
    word: 'mendable',
    tone: 'bad',
    meaning: 'A copy is damaged or short, and others have what it lacks.',
  },
  { word: 'unsettled', tone: 'work', meaning: 'A copy goes on past the recorded end.' },
  { word: 'healthy', tone: 'good', meaning: 'Every copy holds the records of the seal.' },
];
const COPY_STATES: readonly State[] = [
  { word: 'damaged', tone: 'bad', meaning: 'Records of the seal are damaged in it.' },
  { word: 'missing', tone: 'bad', meaning: 'It has no log file.' },
  { word: 'short', tone: 'bad', meaning: 'It ends before the recorded end.' },
  {
    word: 'good_after_settle',
    tone: 'work',
    meaning: 'It holds the records of the seal, and more.',
  },
  { word: 'good', tone: 'good', meaning: 'It holds the records of the seal.' },
];
const GOOD = 4;

export interface MadeReport {
  readonly overview: Overview;
  readonly rows: readonly SegmentRow[];
  readonly blocks: readonly DataBlock[];
}

export interface MadeReportSpec {
  readonly segments: number;
  readonly nodes: number;
  /** Every nth segment is corrupt, lost or unsettled. */
  readonly findingEvery: number;
  /** Overrides the name of the first segment with a finding. */
  readonly odd?: string;
}

/** Builds a deterministic report for a synthetic cluster. */
export function makeReport({ segments, nodes, findingEvery, odd }: MadeReportSpec): MadeReport {
  const random = randomFrom(1);
  const names = Array.from({ length: nodes }, (_, at) => `malachi@n${at + 1}`);
  const data = new DataBlocks();
  const rows: SegmentRow[] = [];
  const counts = SEGMENT_STATES.map(() => 0);
  let start = 0n;
  for (let at = 0; at < segments; at++) {
    const seq = at % 500;
    if (seq === 0) start = 0n;
    const state = at % findingEvery === 7 ? Math.floor(at / findingEvery) % 3 : 3;
    const length = BigInt(1000 + random(100_000));
    const bytes = length * 200n + BigInt(random(1_000_000));
    const copies = [0, 1, 2].slice(0, nodes).map((slot) => {
      const isWrong = state !== 3 && (slot === 1 || (slot === 2 && state === 0));
      const surplus = state === 2 ? 3n : -BigInt(1 + random(900));
      return {
        node: (slot + (nodes > 3 ? at % nodes : 0)) % nodes,
        state: isWrong ? ([0, 2, 3][state] ?? 0) : GOOD,
        records: isWrong ? length + surplus : length,
        bytes: isWrong ? bytes + surplus * 200n : bytes,
      };
    });
    const topic = ['orders', 'payments', 'audit.log', 'clicks'][Math.floor(at / 500) % 4] ?? '';
    const isOdd = odd !== undefined && at === 7;
    const name = isOdd ? odd : `${topic}-r${Math.floor(at / 2000)}-s${seq}`;
    const rank = state === 3 ? null : state * segments + at;
    const seal = { control: 'sealed', start, length, bytes } as const;
    const row = { name, topic, state, rank, ...seal, copies };
    counts[state] = (counts[state] ?? 0) + 1;
    const details = state === 3 ? null : detailsOf(row, names);
    data.add(row, details);
    rows.push({ ...row, details: null });
    start += length;
  }
  return { overview: overviewOf(names, rows, counts), rows, blocks: data.finish() };
}

function overviewOf(names: string[], rows: SegmentRow[], counts: number[]): Overview {
  const wrong = rows.filter(({ state }) => state !== 3).sort((a, b) => a.state - b.state);
  return {
    headline:
      wrong.length === 0
        ? `All ${rows.length.toLocaleString('en-US')} segments are healthy`
        : `${wrong.length.toLocaleString('en-US')} of ${rows.length.toLocaleString('en-US')} segments need attention`,
    tone: wrong.length === 0 ? 'good' : 'bad',
    takenAt: Date.UTC(2026, 4, 1, 3, 12, 9),
    toolVersion: '0.1.0',
    withRecords: false,
    cluster: 'demo',
    origin: [{ name: 'Cluster', text: 'demo' }],
    losses: { first: [], more: [] },
    lostRecords: [],
    nodes: names.map((name, at) => ({
      name,
      source: { host: `n${at + 1}`, root: '/srv/malachi', takenAt: null },
      copies: rows.length,
      unsound: wrong.length,
    })),
    segmentStates: SEGMENT_STATES,
    copyStates: COPY_STATES,
    counts,
    words: [...SEGMENT_STATES, ...COPY_STATES],
    remarks: [],
    advice: { notes: [], runbook: wrong.length === 0 ? null : runbookOf(names), next: [] },
    alternative: null,
    findings: wrong.slice(0, 200).flatMap((row) => affectedCopies(row, names)),
    affectedCopies: wrong.flatMap((row) => affectedCopies(row, names)).length,
  };
}

function runbookOf(names: readonly string[]): Runbook {
  const metadata = '--metadata topics.json';
  const nodes = names.map((name, at) => `--node ${name}=/srv/malachi/n${at + 1}`);
  const step = (text: string, ...commands: string[]) => ({
    text,
    heading: text,
    commands,
    choices: [],
  });
  return {
    title: 'Recovery steps',
    steps: [
      step(
        'Repair the corrupt copies: every record that they lack is intact on another node. Keep the nodes stopped.',
        `malachi repair ${nodes.join(' ')} ${metadata} --apply`,
      ),
      step('Settle the overruns.', `malachi settle ${nodes[1]} ${metadata} --all --apply`),
      step('Start all nodes together.'),
    ],
    offers: [],
  };
}

function affectedCopies(row: SegmentRow, names: readonly string[]): CopyLine[] {
  return row.copies
    .filter(({ state }) => state !== GOOD)
    .map(({ node, state, records }) => ({
      segment: row.name,
      node: itemAt(names, node),
      records: `${records}/${row.length}`,
      state: itemAt(COPY_STATES, state),
      action: itemAt(SEGMENT_STATES, row.state),
    }));
}

function detailsOf(
  { name, state, start, length, copies }: Omit<SegmentRow, 'details'>,
  names: readonly string[],
): SegmentDetails {
  const first = BigInt(start ?? 0);
  const next = first + BigInt(length ?? 0);
  return {
    name,
    sentences:
      [
        ['Some records are whole in no copy. Keep every copy: they may be all there is.'],
        ['malachi@n1 has every record; the damaged copy is mended from it.'],
        ['Records behind the recorded end were never acknowledged; settling gives them up.'],
      ][state] ?? [],
    steps: [state === 2 ? 2 : 1],
    differs: state === 2 ? [] : [{ first: next - 900n, last: next - 1n, nodes: [names[1] ?? ''] }],
    lost:
      state === 0
        ? [{ first: next - 40n, last: next - 38n, written: 'after 2023-11-14T22:13:20.000Z' }]
        : [],
    copies: copies.map((copy): CopyDetails => {
      const isDamaged = copy.state === 0;
      const fileName = `${first.toString().padStart(20, '0')}.log`;
      const bytes = Number(copy.bytes) + 5000;
      return {
        node: names[copy.node] ?? '',
        path: `/srv/malachi/n${copy.node + 1}/${name}`,
        fenced: copy.state === GOOD,
        readable: [{ first, last: first + BigInt(copy.records ?? 0) - 1n }],
        behindDamage: [],
        need: isDamaged ? 'Mend it from malachi@n1.' : null,
        digest: `${copy.state}`.repeat(32),
        files: [
          {
            name: fileName,
            bytes,
            records: Number(copy.records),
            state: isDamaged ? 'rot' : 'clean',
            tone: isDamaged ? 'bad' : 'good',
            faults: [],
            damage: isDamaged ? damageAt(Number(copy.bytes)) : null,
          },
        ],
      };
    }),
  };
}

function damageAt(position: number): DamageDetails {
  return {
    kind: 'corrupt',
    position,
    reason: 'the checksum does not fit',
    goodBytes: position,
    damagedBytes: 300,
    recoverableBytes: 3700,
    blankBytes: 1000,
    picture: `${'#'.repeat(38)}*!+++++...`,
    hex: {
      start: Math.floor(position / 16) * 16 - 32,
      bytes: '··00'.repeat(16).repeat(5),
      corruptRanges: [{ start: position, end: position + 100 }],
    },
  };
}
