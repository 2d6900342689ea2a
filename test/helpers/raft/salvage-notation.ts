/*
 * A short notation for the metadata log of the topic `orders`, and for its copies. Commas separate the items.
 *
 * A log: `create 8, register s0 0, gap, +seal s0 5, split r0`. `s1` is a segment of range 0, `r2s1` one of range 2,
 * and `n1+n2` a replica set. A registration is on n1 to n3, a record has 10 bytes, and an entry's time is its index.
 * `seal21` is a seal in the shape of machine version 21. `other2` is a range of another topic, and any other word an atom.
 * `retire 4` deletes the topic that starts at r4, and `floors 5` raises the first range of later topics. `lose s0 5 2` seals
 * s0 with offset 2 lost, `block s0 5` is an operator's seal at offset 5, and `expire` deletes what `sealttl` has sealed.
 * Marks give the result of a salvage: `+` is inserted, `-` is omitted, and `!` is left out as refused.
 *
 * Copies: `s0 0-5, r1s0 0-2 n1+n4 keys=0-127 time=7 batch`. The end is exclusive, and `time` is the first record's.
 * `fenced` adds a fence, and `s1 n2 fenced` is a directory with nothing else. `size=11` sets the bytes of a record.
 * `hole=2` declares offset 2 lost in a manifest, and `ttl` counts records with a TTL there.
 * `donor` in place of the nodes puts a copy into a donor. Saved metadata has the same form, and `open` marks an active segment.
 */
import { addTo } from '../../../src/basics/lists.js';
import type { ListedSegment } from '../../../src/control-plane/listed-segment.js';
import { elementsOf, nodeOf, pairsOf } from '../../../src/format/raft/term-access.js';
import type { Insertion } from '../../../src/policy/raft/salvage/draft.js';
import {
  DONOR,
  type CopyEvidence,
  type SegmentDirectory,
} from '../../../src/policy/raft/salvage/evidence.js';
import {
  salvageMetadata,
  type SalvageInputs,
} from '../../../src/policy/raft/salvage/salvage-metadata.js';
import { Survivors, seqOf } from '../../../src/policy/raft/salvage/survivors.js';
import { rangeTraceOf, segmentTraceOf } from '../../../src/policy/raft/salvage/segment-trace.js';
import { Traces } from '../../../src/policy/raft/salvage/traces.js';
import { atom, map, term, tuple, type Value } from './encoder.js';

const ALL_NODES = 'n1+n2+n3';
const RECORD_BYTES = 10;
export const NOW = 1000n;

const itemsOf = (text: string): string[] => (text === '' ? [] : text.split(', '));
const entriesOf = (log: string): string[] =>
  itemsOf(log).flatMap((item) => (item.startsWith('+') ? [] : item.replace(/^[-!]/, '')));

function numbersOf(segment: string): [range: number, seq: number] {
  const [range = '', seq] = segment.split('s');
  return [Number(range.slice(1)), Number(seq)];
}

const rangeId = (seq: number): Buffer => tuple('orders', seq);
const replicaOf = (node: string): Buffer =>
  tuple(atom('Elixir.Malachi.LogReplication'), atom(node));

function valueOf(word: string): Value {
  if (/^\d+$/.test(word)) return Number(word);
  if (/^r\d+$/.test(word)) return rangeId(Number(word.slice(1)));
  if (/^(r\d+)?s\d+$/.test(word)) return tuple(rangeId(numbersOf(word)[0]), numbersOf(word)[1]);
  if (/^other\d+$/.test(word)) return tuple('other', Number(word.slice(5)));
  if (!/^n\d/.test(word)) return atom(word);
  return word.split('+').map(replicaOf);
}

function commandOf(entry: string): [name: string, ...args: Value[]] {
  const [verb = '', ...words] = entry.split(' ');
  const args = words.map(valueOf);
  const arg = (at: number, usual: Value = 0): Value => args[at] ?? usual;
  const everyNth = (size: number) => args.flatMap((_, at) => (at % size === 0 ? at : []));
  switch (verb) {
    case 'create':
      return ['create_topic', 'orders', arg(0, 8)];
    case 'drop':
      return ['delete_topic', 'orders'];
    case 'hold':
      return ['set_topic_hold', 'orders', { reason: 'audit', actor: 'legal' }];
    case 'release':
      return ['set_topic_hold', 'orders', atom('nil')];
    case 'bind':
      return ['bind_topic_policy', 'orders', 'year'];
    case 'open':
      return ['open_group', 'billing', 'orders'];
    case 'fenced':
      return [
        'commit_offset',
        'billing',
        'orders',
        map([arg(1, rangeId(0)), tuple(0, 0)]),
        Number(words[0]) * 2 ** 32 + 1,
      ];
    case 'split':
      return ['split_range', ...args];
    case 'merge':
      return ['merge_ranges', ...args];
    case 'register': {
      const [range] = numbersOf(String(words[0]));
      const replicas = arg(2, valueOf(ALL_NODES));
      return ['register_segment', rangeId(range), arg(0), replicas, arg(1), ...args.slice(3)];
    }
    case 'seal':
      return ['seal_segment', arg(0), arg(1), arg(2, RECORD_BYTES * Number(words[1])), 0];
    case 'seal21': {
      const bytes = RECORD_BYTES * Number(words[1]);
      return ['seal_segment', arg(0), arg(1), bytes, bytes, 0, [], atom('none')];
    }
    case 'delete':
      return ['delete_segment', ...args];
    case 'replicas':
      return ['set_segment_replicas', ...args];
    case 'purge': {
      const starts = everyNth(2).map((at): [Value, Value] => [arg(at), arg(at + 1)]);
      return ['set_range_starts', 'orders', map(...starts)];
    }
    case 'commit': {
      const positions = everyNth(3).map((at): [Value, Value] => [
        arg(at),
        tuple(arg(at + 1), arg(at + 2)),
      ]);
      return ['commit_offset', 'billing', 'orders', map(...positions)];
    }
    default:
      return newerCommandOf(verb, words) ?? [verb, ...args];
  }
}

/** The commands that only release 0.30 has. */
function newerCommandOf(verb: string, words: readonly string[]): [string, ...Value[]] | null {
  const [id = 0] = words.map(valueOf);
  const [, length = 0, hole = 0] = words.map(Number);
  const bytes = RECORD_BYTES * length;
  switch (verb) {
    case 'retire':
      return ['retire_topic', 'orders', id];
    case 'floors':
      return ['raise_floors', id, 0];
    case 'lose': {
      const lost = [tuple(hole, 1, atom('exact'))];
      return ['seal_segment', id, length, bytes - RECORD_BYTES, bytes, 0, lost];
    }
    case 'block': {
      const [replicas, head] = [valueOf(ALL_NODES), replicaOf('n1')];
      return ['seal_blocked_segment', id, replicas, head, length, length + 2 ** 40, bytes, 0];
    }
    case 'sealttl':
      return ['seal_segment', id, length, bytes, bytes, 0, [], tuple(atom('all'), 1)];
    case 'expire':
      return ['delete_segment', id, atom('ttl')];
    default:
      return null;
  }
}

export function survivorsOf(log: string): Survivors {
  const survivors = new Survivors();
  for (const [at, entry] of entriesOf(log).entries()) {
    if (entry === 'gap') continue;
    const [name, ...args] = commandOf(entry);
    const body = tuple(atom('$usr'), { ts: at + 1 }, tuple(atom(name), ...args), atom('noreply'));
    survivors.add(at + 1, term(body));
  }
  return survivors;
}

const hasLogFile = (item: string): boolean => !/^\w+ [n\d+]+ fenced$/.test(item);

/** Only the bits that all positions between the bounds share are constant. */
function hashBitsOf(lowest: number, highest: number) {
  const varying = 2 ** (32 - Math.clz32(lowest ^ highest)) - 1;
  return { every: lowest & ~varying, any: (lowest | varying | ~0xff) >>> 0 };
}

function declarationOf(hole: number, bytes: number) {
  const lost = [{ from: BigInt(hole), count: 1n, bound: 'exact' } as const];
  return { lost, storedBytes: BigInt(bytes) };
}

/** By node. The volumes of n1 to n3 are always given. */
export function evidenceOf(copies: string): Map<string, CopyEvidence[]> {
  const evidence = new Map(ALL_NODES.split('+').map((node) => [node, [] as CopyEvidence[]]));
  for (const item of itemsOf(copies).filter(hasLogFile)) {
    const field = (pattern: RegExp) => pattern.exec(item)?.slice(1).map(Number) ?? [];
    const [range, seq] = numbersOf(String(item.split(' ')[0]));
    const [start = 0, end = 0] = field(/ (\d+)-(\d+)/);
    const [[lowest, highest], [time]] = [field(/keys=(\d+)-(\d+)/), field(/time=(\d+)/)];
    const [recordBytes = RECORD_BYTES] = field(/size=(\d+)/);
    const [hole = Infinity] = field(/hole=(\d+)/);
    const isBatch = item.endsWith('batch');
    const copy = {
      segment: `orders-r${range}-s${seq}`,
      start: BigInt(start),
      end: BigInt(end),
      isBatch,
      isFenced: item.includes('fenced'),
      offsets: end > start ? [{ first: BigInt(start), last: BigInt(end - 1) }] : [],
      extents: Array.from({ length: isBatch ? 0 : end - start }, (_, n) => ({
        end: BigInt(start + n + 1),
        bytes: BigInt((start + n < hole ? n + 1 : n) * recordBytes),
      })),
      earliest: time === undefined ? null : BigInt(time),
      firstTimestamp: time === undefined ? null : BigInt(time),
      keys: lowest === undefined || highest === undefined ? null : { lowest, highest },
      ...(lowest !== undefined && { hashBits: hashBitsOf(lowest, Number(highest)) }),
      ...(hole < end && { declared: declarationOf(hole, (end - start) * recordBytes) }),
      ...(item.includes('ttl') && { hasTtls: true as const }),
    };
    const nodes = item.includes('donor') ? [DONOR] : item.match(/n\d/g);
    for (const node of nodes ?? ALL_NODES.split('+')) addTo(evidence, node, copy);
  }
  return evidence;
}

function listingsOf(copies: string): Map<string, SegmentDirectory[]> {
  const listings = new Map<string, SegmentDirectory[]>(evidenceOf(copies));
  for (const item of itemsOf(copies).filter((one) => !hasLogFile(one))) {
    const [range, seq] = numbersOf(String(item.split(' ')[0]));
    for (const node of item.match(/n\d/g) ?? [])
      addTo(listings, node, { segment: `orders-r${range}-s${seq}`, start: null, isFenced: true });
  }
  return listings;
}

export function tracesOf(log: string, copies = ''): Traces {
  return new Traces(survivorsOf(log).commands, evidenceOf(copies));
}

export function segmentIn(traces: Traces, segment: string) {
  const [range, seq] = numbersOf(segment);
  return segmentTraceOf(rangeTraceOf(traces.topic('orders'), range), seq);
}

export type Circumstances = Partial<
  Pick<
    SalvageInputs,
    | 'lastSure'
    | 'isTailLost'
    | 'versions'
    | 'hasFlagsGroup'
    | 'prefer'
    | 'machineVersion'
    | 'hasNewRelease'
    | 'absentVolumes'
  >
> & {
  readonly saved?: string;
};

function savedOf(text: string): ListedSegment[] {
  return itemsOf(text).flatMap((item) =>
    (evidenceOf(item.replace(/ n\d.*/, '')).get('n1') ?? []).map(
      ({ segment: name, start, end }): ListedSegment => {
        const [range, seq] = numbersOf(String(item.split(' ')[0]));
        const replicaSet = item.match(/n\d/g) ?? ALL_NODES.split('+');
        const entry = {
          name,
          topic: 'orders',
          range: BigInt(range),
          segment: BigInt(seq),
          startOffset: start,
          primary: String(replicaSet[0]),
          replicaSet,
        };
        const length = end - start;
        return item.includes('open')
          ? { ...entry, state: 'active' }
          : { ...entry, state: 'sealed', length, byteSize: length * BigInt(RECORD_BYTES) };
      },
    ),
  );
}

/** By default, every survivor was committed, and the group has machine version 12. */
export function inputsOf(log: string, copies = '', circumstances: Circumstances = {}) {
  const [{ commands, commits, consumers }, evidence] = [survivorsOf(log), evidenceOf(copies)];
  return {
    commands,
    commits,
    consumers,
    evidence,
    traces: new Traces(commands, listingsOf(copies), savedOf(circumstances.saved ?? '')),
    gaps: [...entriesOf(log), 'gap'].flatMap((entry, at) => (entry === 'gap' ? at + 1 : [])),
    lastSure: Infinity,
    isTailLost: false,
    versions: [{ index: 0, version: 12 }],
    machineVersion: 12 as number | null,
    hasNewRelease: false,
    absentVolumes: 0,
    hasFlagsGroup: false,
    now: NOW,
    ...circumstances,
  };
}

function describeInsertion({ name, subject, args }: Insertion): string {
  const numbers = args.filter((arg) => typeof arg === 'bigint').map(Number);
  const nodes = args.flatMap((arg) => (Array.isArray(arg) ? arg.map(nodeOf).join('+') : []));
  const [length = 0, bytes] = numbers;
  const subjects = subject.replace(/orders-(r0-)?|and |-/g, '');
  const hole = Array.isArray(args[5]) ? elementsOf(args[5][0])[0] : undefined;
  if (hole !== undefined) return `+lose ${subjects} ${length} ${Number(hole)}`;
  const words = {
    retire_topic: ['retire'],
    raise_floors: ['floors', length],
    seal_blocked_segment: ['block', subjects, length],
    create_topic: ['create', ...numbers],
    register_segment: ['register', subjects, ...numbers, ...nodes.filter((n) => n !== ALL_NODES)],
    seal_segment: ['seal', subjects, length, ...(bytes === RECORD_BYTES * length ? [] : [bytes])],
    set_segment_replicas: ['replicas', subjects, ...nodes],
    commit_offset: [
      'commit',
      ...(pairsOf(args[2]) ?? []).flatMap(([id, cursor]) => [
        `r${seqOf(id)}`,
        ...elementsOf(cursor).map(Number),
      ]),
    ],
    open_group: ['open'],
    set_range_starts: [
      'purge',
      ...(pairsOf(args[1]) ?? []).flatMap(([id, start]) => [`r${seqOf(id)}`, Number(start)]),
    ],
  }[name] ?? [name.split('_')[0], subjects];
  return `+${words.join(' ')}`;
}

/** Salvages the survivors of a log, whose marks are ignored. Returns the log with the marks of the result. */
export function salvaged(log: string, copies = '', circumstances: Circumstances = {}): string {
  const inputs = inputsOf(log, copies, circumstances);
  const { insertions, omitted, refused, ambiguousCommits } = salvageMetadata(inputs);
  const commits = [...ambiguousCommits].flatMap((shape) => inputs.commits.get(shape) ?? []);
  const marks = new Map([
    ...[...omitted.map(({ index }) => index), ...commits].map((index) => [index, '-'] as const),
    ...refused.map(({ index }) => [index, '!'] as const),
  ]);
  const before = (at: number) =>
    insertions.filter(({ index }) => index === at + 1).map(describeInsertion);
  const entries = entriesOf(log);
  return [
    ...entries.flatMap((entry, at) => [...before(at), (marks.get(at + 1) ?? '') + entry]),
    ...before(entries.length),
  ].join(', ');
}

/** The findings of a salvage, such as `reused orders-r0-s0`. */
export function findingsOf(log: string, copies = '', circumstances: Circumstances = {}): string[] {
  return salvageMetadata(inputsOf(log, copies, circumstances)).findings.map(
    ({ kind, subject }) => `${kind} ${subject}`,
  );
}

/** A title, a log with the expected marks, and the copies. */
export type SalvageCase = [title: string, log: string, copies?: string, more?: Circumstances];
