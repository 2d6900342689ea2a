/* The server's metadata state machine, for the oracle. It throws on any command that it does not know. */
import { asAtom, asCount, asList, asPairs, asText, asTuple, decode, type Term } from './terms.js';

export interface Topic {
  readonly name: string;
  readonly bits: number;
  readonly ranges: Range[];
  isHeld: boolean;
  policy: string | null;
}

export interface Range {
  readonly topic: Topic;
  readonly seq: number;
  readonly name: string;
  readonly low: number;
  readonly high: number;
  readonly parents: readonly Range[];
  /** In the order of their registration. */
  segments: Segment[];
  isActive: boolean;
  purgedBelow: number;
}

export interface Segment {
  readonly range: Range;
  readonly seq: number;
  readonly name: string;
  readonly start: number;
  replicas: readonly string[];
  seal: { readonly length: number; readonly bytes: number } | null;
}

/** `source` indexes the range's parents, followed by the range itself. */
export interface Position {
  readonly source: number;
  readonly offset: number;
}

interface Consumer {
  readonly group: string;
  /** By range name. */
  readonly positions: Map<string, Position & { readonly generation: number }>;
  opened: number;
}

type Args = readonly Term[];

/** `early`: release 0.7.8, which checks fewer preconditions. */
export type Rules = 'strict' | 'early';

/** By name and argument count, the machine version that introduced each command. */
const SINCE: Readonly<Record<string, number>> = {
  'create_topic/2': 0,
  'split_range/1': 0,
  'merge_ranges/2': 0,
  'register_segment/4': 0,
  'seal_segment/4': 0,
  'delete_segment/1': 0,
  'set_segment_replicas/2': 0,
  'commit_offset/3': 0,
  'bind_topic_policy/2': 4,
  'set_segment_replicas/3': 7,
  'commit_offset/4': 8,
  'open_group/2': 8,
  'set_range_starts/2': 9,
  'register_segment/5': 10,
  'seal_segment/5': 10,
  'set_topic_hold/2': 11,
};

export function rangeName(id: Term | undefined): string {
  const [topic, seq] = asTuple(id);
  return `${asText(topic)}-r${asCount(seq)}`;
}

export function segmentName(id: Term | undefined): string {
  const [range, seq] = asTuple(id);
  return `${rangeName(range)}-s${asCount(seq)}`;
}

/** An election is the command `noop`, with the machine version as its argument. */
export function commandOf(entry: Buffer): { readonly name: string; readonly args: Args } {
  const [kind, , body = null] = asTuple(decode(entry));
  if (asAtom(kind) !== '$usr') return { name: asAtom(kind), args: [body] };
  const [name, ...args] = asTuple(body);
  return { name: asAtom(name), args };
}

export function positionsOf(offsets: Term | undefined): [string, Position][] {
  return asPairs(offsets).map(([id, position]) => {
    const [source, offset] = position === Symbol.for('start') ? [0, 0] : asTuple(position);
    return [rangeName(id), { source: asCount(source), offset: asCount(offset) }];
  });
}

function nodesOf(replicas: Term | undefined): string[] {
  return asList(replicas).map((replica) => {
    const [server, node] = asTuple(replica).map(asAtom);
    if (server !== 'Elixir.Malachi.LogReplication' || !node) throw new Error('not a replica');
    return node;
  });
}

export const headOf = ({ segments }: Range): Segment | undefined =>
  segments.find(({ seal }) => !seal);

/** `null` if the range has no sealed segment. */
export function sealedEnd({ segments }: Range): number | null {
  const ends = segments.flatMap(({ start, seal }) => (seal ? start + seal.length : []));
  return ends.length > 0 ? Math.max(...ends) : null;
}

export class Machine {
  version = 0;
  readonly topics = new Map<string, Topic>();
  readonly ranges = new Map<string, Range>();
  readonly segments = new Map<string, Segment>();
  readonly consumers = new Map<string, Consumer>();
  readonly #isEarly: boolean;

  constructor(rules: Rules) {
    this.#isEarly = rules === 'early';
  }

  /** Returns `false` if the command is refused. */
  apply(entry: Buffer): boolean {
    const { name, args } = commandOf(entry);
    const [first, second] = args;
    if (name === 'noop') {
      this.version = Math.max(this.version, asCount(first));
      return true;
    }
    const since = SINCE[`${name}/${args.length}`];
    if (since === undefined) throw new Error(`unknown command ${name}/${args.length}`);
    if (since > this.version) return false;
    switch (name) {
      case 'create_topic':
        return this.#create(asText(first), asCount(second));
      case 'split_range':
      case 'merge_ranges':
        return this.#replace(args.map((id) => this.ranges.get(rangeName(id))));
      case 'register_segment':
        return this.#register(args);
      case 'commit_offset':
        return this.#commit(args);
      case 'open_group':
        return ++this.#consumer(args).opened > 0;
      case 'set_range_starts':
        return this.#purge(args);
      case 'bind_topic_policy': {
        const topic = this.topics.get(asText(first));
        if (topic) topic.policy = second === Symbol.for('nil') ? null : asText(second);
        return topic !== undefined;
      }
      case 'set_topic_hold': {
        const [topic, isHeld] = [this.topics.get(asText(first)), second !== Symbol.for('nil')];
        if (!topic || (isHeld && topic.isHeld)) return false;
        topic.isHeld = isHeld;
        return true;
      }
      default:
        return this.#change(name, args);
    }
  }

  #create(name: string, bits: number): boolean {
    if (this.topics.has(name) || bits < 1 || bits > 32) return false;
    const topic = { name, bits, ranges: [], isHeld: false, policy: null };
    this.topics.set(name, topic);
    this.#addRange(topic, 0, 2 ** bits, []);
    return true;
  }

  #addRange(topic: Topic, low: number, high: number, parents: readonly Range[]): void {
    const seq = topic.ranges.length;
    const name = `${topic.name}-r${seq}`;
    const state = { segments: [], isActive: true, purgedBelow: 0 };
    const range = { topic, seq, name, low, high, parents, ...state };
    topic.ranges.push(range);
    this.ranges.set(name, range);
  }

  /** Splits one range, or merges two. */
  #replace(named: readonly (Range | undefined)[]): boolean {
    const old = named.flatMap((one) =>
      one?.isActive && (this.#isEarly || !headOf(one)) ? one : [],
    );
    const [a, b] = old;
    if (!a || old.length < named.length) return false;
    const [{ topic, low, high }, size] = [a, a.high - a.low];
    const parents = [...new Set([...old.flatMap((one) => one.parents), ...old])];
    if (b) {
      if (b.topic !== topic || b.high - b.low !== size || (low ^ size) !== b.low) return false;
      this.#addRange(topic, Math.min(low, b.low), Math.max(high, b.high), parents);
    } else {
      if (size < 2) return false;
      this.#addRange(topic, low, low + size / 2, parents);
      this.#addRange(topic, low + size / 2, high, parents);
    }
    for (const one of old) one.isActive = false;
    return true;
  }

  #register([rangeId, id, replicas, offset]: Args): boolean {
    const [range, name] = [this.ranges.get(rangeName(rangeId)), segmentName(id)];
    const start = asCount(offset);
    if (!range?.isActive || this.segments.has(name)) return false;
    if (!this.#isEarly && (headOf(range) || (sealedEnd(range) ?? start) !== start)) return false;
    const seq = asCount(asTuple(id)[1]);
    const segment = { range, seq, name, start, replicas: nodesOf(replicas), seal: null };
    range.segments.push(segment);
    this.segments.set(name, segment);
    return true;
  }

  #change(name: string, [id, second, third]: Args): boolean {
    const segment = this.segments.get(segmentName(id));
    if (!segment) return false;
    const { range, seal, replicas } = segment;
    if (name === 'seal_segment') {
      if (seal && !this.#isEarly) return false;
      segment.seal = { length: asCount(second), bytes: asCount(third) };
    } else if (name === 'delete_segment') {
      if (!seal || range.topic.isHeld) return false;
      range.segments = range.segments.filter((one) => one !== segment);
      this.segments.delete(segment.name);
    } else {
      if (third !== undefined && nodesOf(third).join() !== replicas.join()) return false;
      segment.replicas = nodesOf(second);
    }
    return true;
  }

  #purge([name, starts]: Args): boolean {
    const topic = this.topics.get(asText(name));
    const valid = asPairs(starts).flatMap(([id, term]) => {
      const [range, offset] = [this.ranges.get(rangeName(id)), asCount(term)];
      if (!range || range.topic !== topic) return [];
      return headOf(range) || offset <= (sealedEnd(range) ?? offset) ? { range, offset } : [];
    });
    if (!topic || topic.isHeld || valid.length < asPairs(starts).length) return false;
    for (const { range, offset } of valid) range.purgedBelow = Math.max(range.purgedBelow, offset);
    return true;
  }

  #consumer([group, topic]: Args): Consumer {
    const key = `${asText(topic)}/${asText(group)}`;
    const consumer = this.consumers.get(key) ?? {
      group: asText(group),
      positions: new Map(),
      opened: 0,
    };
    this.consumers.set(key, consumer);
    return consumer;
  }

  #commit(args: Args): boolean {
    const [{ positions, opened }, offsets] = [this.#consumer(args), positionsOf(args[2])];
    const generation = args.length > 3 ? asCount(args[3]) : 0;
    const isFenced =
      Math.floor(generation / 2 ** 32) < opened ||
      offsets.some(([range]) => Number(positions.get(range)?.generation) > generation);
    if (args.length > 3 && isFenced) return false;
    for (const [range, position] of offsets) positions.set(range, { ...position, generation });
    for (const range of positions.keys())
      if (this.ranges.get(range)?.isActive === false) positions.delete(range);
    return true;
  }
}
