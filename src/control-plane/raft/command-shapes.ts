/*
 * The names, argument positions and machine versions of the server's metadata commands. A shape is a name with a
 * number of arguments, and several shapes can decode to one kind of command. To follow a new release, add its shapes
 * to `SHAPES`, and raise `NEWEST_MACHINE_VERSION`.
 *
 * The log also contains malformed commands, so a field is `null` if its argument has the wrong type. If a later
 * release may give such an argument a meaning, as with a new kind of expiry, the command is `unknown` instead.
 */
import {
  elementsOf,
  fieldOf,
  pairsOf,
  textOf,
  unsignedOf,
  type MaybeTerm,
} from '../../format/raft/term-access.js';
import type { Term } from '../../format/raft/term.js';
import { arcOf, type Arc } from './ceded-arcs.js';
import { NO_LOSSES, expiryOf, lossesOf, type SealExpiry } from './seal-terms.js';
import type { LostStretch } from '../lost-offsets.js';

/** Later versions are replayed by the same rules, because existing commands keep their meaning. */
export const NEWEST_MACHINE_VERSION = 21;

/** The machine version that each feature needs. */
export const FEATURE_VERSIONS = {
  bindings: 4,
  consumerGroups: 8,
  purges: 9,
  holds: 11,
  retirement: 14,
  declaredLosses: 15,
  apiTokens: 16,
  ttls: 21,
} as const;

/** Most entries have this name, so `commit-reader.ts` reads them without building their terms. */
export const COMMIT_NAME = 'commit_offset';

type Arguments = readonly MaybeTerm[];

/** A command as the log stores it. */
export interface RawCommand {
  readonly name: string;
  readonly args: Arguments;
}

/** The records of the range below `offset` are purged. */
export interface RangeStart {
  readonly rangeId: Term;
  readonly offset: bigint | null;
}

type Meaning =
  | { kind: 'create_topic'; keyBits: number | null }
  | { kind: 'seal_topic' }
  | { kind: 'delete_topic' }
  /** `firstRange`, if given, must be the topic's lowest range number. */
  | { kind: 'retire_topic'; firstRange: bigint | null | undefined }
  | { kind: 'raise_floors'; rangeSeq: bigint; groupEpoch: number }
  | { kind: 'set_topic_hold'; request: 'place' | 'release' | 'invalid' }
  | { kind: 'bind_topic_policy' }
  | { kind: 'set_range_starts'; starts: readonly RangeStart[] | null }
  | { kind: 'split_range'; parents: Arguments }
  | { kind: 'merge_ranges'; parents: Arguments }
  | {
      kind: 'register_segment';
      id: MaybeTerm;
      rangeId: MaybeTerm;
      replicas: MaybeTerm;
      startOffset: bigint | null;
      format: 'record' | 'batch' | null;
    }
  | {
      kind: 'seal_segment';
      id: MaybeTerm;
      length: bigint | null;
      byteSize: bigint | null;
      at: bigint | null;
      lost: readonly LostStretch[];
      expiry: SealExpiry;
    }
  /** An operator's seal without a quorum. The records end at `accepted`, and the next segment starts at `next`. */
  | {
      kind: 'seal_blocked_segment';
      id: MaybeTerm;
      expected: MaybeTerm;
      primary: MaybeTerm;
      accepted: bigint;
      next: bigint;
      byteSize: bigint;
      at: bigint | null;
      expiry: SealExpiry;
    }
  | { kind: 'delete_segment'; id: MaybeTerm }
  /** The TTLs of all its records have passed. Unlike other retention, this can delete a segment before an older one. */
  | { kind: 'expire_segment'; id: MaybeTerm }
  /** `expected` is `undefined` if the change is unconditional. */
  | { kind: 'set_segment_replicas'; id: MaybeTerm; replicas: MaybeTerm; expected: MaybeTerm }
  | { kind: 'open_group'; group: MaybeTerm }
  | { kind: 'commit_offset' }
  | { kind: 'begin_migration' }
  | { kind: 'end_migration' }
  | { kind: 'extract_topic' }
  | { kind: 'insert_topic'; exported: MaybeTerm }
  | { kind: 'cede_arc'; arc: Arc }
  | { kind: 'reclaim_arc'; arc: Arc }
  /** It affects no topic. */
  | { kind: 'no_effect' }
  /** No known release accepts its shape, or one of its arguments. */
  | { kind: 'unknown' };

/** `topic` is `null` if the command concerns no topic, or is malformed. */
type Decoded = Meaning & { topic: string | null };

/** `since` is the machine version that introduced the shape. A group at a lower version refuses the command. */
export type MetadataCommand = Readonly<Decoded & { since: number }>;
export type CommandKind = MetadataCommand['kind'];
export type CommandOf<Kind extends CommandKind> = Extract<MetadataCommand, { kind: Kind }>;

interface Shape {
  readonly since: number;
  /** The server logs this shape at any version, and an older shape if the group refuses it. */
  readonly hasFallback?: true;
  readonly decode: (args: Arguments) => Decoded;
}

const UNKNOWN = { kind: 'unknown', topic: null } as const;
const MAX_KEY_BITS = 32n;
const MAX_HOLD_TEXT_BYTES = 1024;

/** By `name/number of arguments`. */
export const SHAPES: Readonly<Record<string, Shape>> = {
  'create_topic/2': { since: 0, decode: creation },
  'seal_topic/1': { since: 0, decode: onTopic('seal_topic') },
  'delete_topic/1': { since: 0, decode: onTopic('delete_topic') },
  'retire_topic/1': { since: FEATURE_VERSIONS.retirement, decode: retirement },
  'retire_topic/2': { since: 20, decode: retirement },
  'raise_floors/2': { since: FEATURE_VERSIONS.retirement, decode: floors },
  'set_topic_hold/2': { since: FEATURE_VERSIONS.holds, decode: hold },
  'bind_topic_policy/2': { since: FEATURE_VERSIONS.bindings, decode: onTopic('bind_topic_policy') },
  'bind_topic_policy/3': { since: 17, hasFallback: true, decode: onTopic('bind_topic_policy') },

  'split_range/1': { since: 0, decode: rangeChange('split_range') },
  'merge_ranges/2': { since: 0, decode: rangeChange('merge_ranges') },
  'set_range_starts/2': { since: FEATURE_VERSIONS.purges, decode: purge },

  'register_segment/4': { since: 0, decode: registration },
  'register_segment/5': { since: 10, decode: registration },
  'register_segment/6': { since: 18, hasFallback: true, decode: registration },
  'seal_segment/4': {
    since: 0,
    decode: ([id, length, bytes, at]) => seal({ id, length, bytes, at }),
  },
  'seal_segment/5': {
    since: 10,
    decode: ([id, length, bytes, , at]) => seal({ id, length, bytes, at }),
  },
  'seal_segment/6': { since: FEATURE_VERSIONS.declaredLosses, decode: sealWithLosses },
  'seal_segment/7': {
    since: 21,
    hasFallback: true,
    decode: ([id, length, bytes, , at, lost, expiry]) =>
      seal({ id, length, bytes, at, lost, expiry }),
  },
  'seal_blocked_segment/7': { since: 18, decode: blockedSeal },
  'seal_blocked_segment/8': { since: 21, decode: blockedSeal },
  'delete_segment/1': { since: 0, decode: deletion },
  'delete_segment/2': { since: FEATURE_VERSIONS.ttls, decode: ttlDeletion },
  'set_segment_replicas/2': { since: 0, decode: replicaChange },
  'set_segment_replicas/3': { since: 7, decode: replicaChange },

  'open_group/2': { since: FEATURE_VERSIONS.consumerGroups, decode: opening },
  'commit_offset/3': { since: 0, decode: commit },
  'commit_offset/4': { since: FEATURE_VERSIONS.consumerGroups, decode: commit },

  'begin_migration/1': { since: 0, decode: onTopic('begin_migration') },
  'end_migration/1': { since: 0, decode: onTopic('end_migration') },
  'extract_topic/1': { since: 0, decode: onTopic('extract_topic') },
  'insert_topic/1': { since: 0, decode: insertion },
  'cede_arc/1': { since: 13, decode: arcChange('cede_arc') },
  'reclaim_arc/1': { since: 13, decode: arcChange('reclaim_arc') },

  // Early releases wrote these, before policies had their own group.
  'define_policy/2': { since: 0, decode: () => ({ kind: 'no_effect', topic: null }) },
  'set_topic_policy/2': { since: 0, decode: onTopic('bind_topic_policy') },
};

/** @param body the command of a `$usr` entry. */
export function rawCommandOf(body: MaybeTerm): RawCommand {
  const [head, ...args] = elementsOf(body);
  return { name: typeof head === 'string' ? head : '', args };
}

function shapeOf({ name, args }: RawCommand): Shape | undefined {
  return SHAPES[`${name}/${args.length}`];
}

/** The machine version that a group has probably reached if its log has this command. */
export function suggestedVersion(command: RawCommand): number {
  const shape = shapeOf(command);
  return shape && !shape.hasFallback ? shape.since : 0;
}

export function decodeCommand(command: RawCommand): MetadataCommand {
  const shape = shapeOf(command);
  if (!shape) return { ...UNKNOWN, since: 0 };
  return Object.assign(shape.decode(command.args), { since: shape.since });
}

interface LossySeal extends Record<'length' | 'byteSize' | 'storedBytes', bigint> {
  readonly lost: readonly LostStretch[];
}

interface BlockedSeal extends Record<'accepted' | 'next' | 'byteSize', bigint> {
  readonly replicas: Term[];
}

/** The commands that a salvage writes. Each has the oldest shape of its kind, which most releases accept. */
export const newCommand = {
  createTopic: (topic: string, keyBits: number): RawCommand => ({
    name: 'create_topic',
    args: [{ text: topic }, BigInt(keyBits)],
  }),
  retireTopic: (topic: string): RawCommand => ({ name: 'retire_topic', args: [{ text: topic }] }),
  raiseRangeFloor: (seq: number): RawCommand => ({ name: 'raise_floors', args: [BigInt(seq), 0n] }),
  /** Splits one range, or merges two. */
  changeRanges: (parents: readonly Term[]): RawCommand => ({
    name: parents.length === 1 ? 'split_range' : 'merge_ranges',
    args: parents,
  }),
  setRangeStarts: (topic: string, starts: readonly RangeStart[]): RawCommand => ({
    name: 'set_range_starts',
    args: [{ text: topic }, { pairs: starts.map(({ rangeId, offset }) => [rangeId, offset]) }],
  }),
  registerSegment: (rangeId: Term, id: Term, replicas: Term, start: bigint): RawCommand => ({
    name: 'register_segment',
    args: [rangeId, id, replicas, start],
  }),
  sealSegment: (id: Term, length: bigint, byteSize: bigint, at: bigint): RawCommand => ({
    name: 'seal_segment',
    args: [id, length, byteSize, at],
  }),
  /** The segment must have exactly one replica. */
  sealWithLosses: (id: Term, seal: LossySeal, at: bigint): RawCommand => {
    const lost = seal.lost.map(({ from, count, bound }) => ({ tuple: [from, count, bound] }));
    return {
      name: 'seal_segment',
      args: [id, seal.length, seal.byteSize, seal.storedBytes, at, lost],
    };
  },
  /** The first of the current replicas stays the primary. */
  sealBlockedSegment: (id: Term, seal: BlockedSeal, at: bigint): RawCommand => ({
    name: 'seal_blocked_segment',
    args: [id, seal.replicas, seal.replicas[0], seal.accepted, seal.next, seal.byteSize, at],
  }),
  deleteSegment: (id: Term): RawCommand => ({ name: 'delete_segment', args: [id] }),
  setReplicas: (id: Term, replicas: Term): RawCommand => ({
    name: 'set_segment_replicas',
    args: [id, replicas],
  }),
  openGroup: (topic: string, group: string): RawCommand => ({
    name: 'open_group',
    args: [{ text: group }, { text: topic }],
  }),
  commitOffsets: (
    topic: string,
    group: string,
    positions: readonly (readonly [rangeId: Term, cursor: Term])[],
  ): RawCommand => ({
    name: COMMIT_NAME,
    args: [{ text: group }, { text: topic }, { pairs: positions }],
  }),
};

/** A range's ID is `{topic, number}`. */
export function topicOfRange(id: MaybeTerm): string | null {
  return textOf(elementsOf(id)[0]);
}

/** A segment's ID is `{range ID, number}`. */
function topicOfSegment(id: MaybeTerm): string | null {
  return topicOfRange(elementsOf(id)[0]);
}

/** For a command of which only the first argument matters: the name of a topic. */
function onTopic<Kind extends CommandKind>(kind: Kind) {
  return ([name]: Arguments) => ({ kind, topic: textOf(name) });
}

function creation([name, bits]: Arguments): Decoded {
  const isValid = typeof bits === 'bigint' && bits >= 1n && bits <= MAX_KEY_BITS;
  return { kind: 'create_topic', topic: textOf(name), keyBits: isValid ? Number(bits) : null };
}

function retirement([name, firstRange]: Arguments): Decoded {
  return {
    kind: 'retire_topic',
    topic: textOf(name),
    firstRange: firstRange === undefined ? undefined : unsignedOf(firstRange),
  };
}

function floors(args: Arguments): Decoded {
  const [rangeSeq = null, epoch = null] = args.map(unsignedOf);
  if (rangeSeq === null || epoch === null) return UNKNOWN;
  return { kind: 'raise_floors', topic: null, rangeSeq, groupEpoch: Number(epoch) };
}

function hold([name, request]: Arguments): Decoded {
  const command = { kind: 'set_topic_hold', topic: textOf(name) } as const;
  if (request === 'nil') return { ...command, request: 'release' };

  const texts = [fieldOf(request, 'reason'), fieldOf(request, 'actor')];
  const isValid = pairsOf(request)?.length === texts.length && texts.every(isHoldText);
  return { ...command, request: isValid ? 'place' : 'invalid' };
}

function isHoldText(term: MaybeTerm): boolean {
  const text = textOf(term);
  return (
    text !== null &&
    Buffer.byteLength(text) <= MAX_HOLD_TEXT_BYTES &&
    /^[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+$/u.test(text)
  );
}

function rangeChange(kind: 'split_range' | 'merge_ranges'): Shape['decode'] {
  return (parents) => ({ kind, topic: topicOfRange(parents[0]), parents });
}

function purge([name, offsets]: Arguments): Decoded {
  const starts = pairsOf(offsets)?.map(([rangeId, offset]) => ({
    rangeId,
    offset: unsignedOf(offset),
  }));
  return { kind: 'set_range_starts', topic: textOf(name), starts: starts ?? null };
}

function registration(args: Arguments): Decoded {
  const [rangeId, id, replicas, start, format = 'record', openedBy = 'nil'] = args;
  if (openedBy !== 'nil' && textOf(openedBy) === null) return UNKNOWN;

  return {
    kind: 'register_segment',
    topic: topicOfSegment(id),
    id,
    rangeId,
    replicas,
    startOffset: unsignedOf(start),
    format: format === 'record' || format === 'batch' ? format : null,
  };
}

interface SealTerms extends Record<'id' | 'length' | 'bytes' | 'at', MaybeTerm> {
  readonly lost?: MaybeTerm;
  readonly expiry?: MaybeTerm;
}

function seal(terms: SealTerms): Decoded {
  const lost = terms.lost === undefined ? NO_LOSSES : lossesOf(terms.lost);
  const expiry = terms.expiry === undefined ? 'some' : expiryOf(terms.expiry);
  if (lost === null || expiry === null) return UNKNOWN;

  return {
    kind: 'seal_segment',
    topic: topicOfSegment(terms.id),
    id: terms.id,
    length: unsignedOf(terms.length),
    byteSize: unsignedOf(terms.bytes),
    at: unsignedOf(terms.at),
    lost,
    expiry,
  };
}

/** This shape exists only to declare a loss, so the server refuses an empty list. */
function sealWithLosses([id, length, bytes, , at, lost]: Arguments): Decoded {
  const isEmpty = Array.isArray(lost) && lost.length === 0;
  return isEmpty ? UNKNOWN : seal({ id, length, bytes, at, lost });
}

function blockedSeal(args: Arguments): Decoded {
  const [id, expected, primary, acceptedTerm, nextTerm, sizes, at, expiryTerm = 'some'] = args;
  const accepted = unsignedOf(acceptedTerm);
  const next = unsignedOf(nextTerm);
  const byteSize = logicalSizeOf(sizes);
  const expiry = expiryOf(expiryTerm);
  if (accepted === null || next === null || byteSize === null || expiry === null) return UNKNOWN;

  return {
    kind: 'seal_blocked_segment',
    topic: topicOfSegment(id),
    id,
    expected,
    primary,
    accepted,
    next,
    byteSize,
    at: unsignedOf(at),
    expiry,
  };
}

/** `sizes` is one number, or a map of the logical size and the size on disk. */
function logicalSizeOf(sizes: MaybeTerm): bigint | null {
  const isMap = typeof fieldOf(sizes, 'stored') === 'bigint';
  return unsignedOf(isMap ? fieldOf(sizes, 'logical') : sizes);
}

function deletion([id]: Arguments): Decoded {
  return { kind: 'delete_segment', topic: topicOfSegment(id), id };
}

function ttlDeletion([id, reason]: Arguments): Decoded {
  return reason === 'ttl' ? { kind: 'expire_segment', topic: topicOfSegment(id), id } : UNKNOWN;
}

function replicaChange([id, replicas, expected]: Arguments): Decoded {
  return { kind: 'set_segment_replicas', topic: topicOfSegment(id), id, replicas, expected };
}

function opening([group, topic]: Arguments): Decoded {
  return { kind: 'open_group', topic: textOf(topic), group };
}

function commit([, topic, positions]: Arguments): Decoded {
  return pairsOf(positions) ? { kind: 'commit_offset', topic: textOf(topic) } : UNKNOWN;
}

function arcChange(kind: 'cede_arc' | 'reclaim_arc'): Shape['decode'] {
  return ([term]) => {
    const arc = arcOf(term);
    return arc ? { kind, topic: null, arc } : UNKNOWN;
  };
}

function insertion([exported]: Arguments): Decoded {
  const topic = textOf(fieldOf(fieldOf(exported, 'topic'), 'name'));
  return { kind: 'insert_topic', topic, exported };
}
