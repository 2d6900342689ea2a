import * as v from 'valibot';
import type { NodeRaft } from '../engine/raft/node-report.js';
import { names, size, u64 } from './plan-schema.js';

const faults = v.array(v.object({ path: v.string(), message: v.string() }));

const segment = v.object({
  seq: v.nullable(u64),
  startOffset: u64,
  openedAt: v.nullable(u64),
  isBatch: v.boolean(),
  replicas: names,
  seal: v.nullable(v.object({ length: u64, byteSize: u64, at: v.nullable(u64) })),
  changedAt: size,
});

const range = v.object({
  seq: v.nullable(u64),
  keyStart: u64,
  keyEnd: u64,
  isActive: v.boolean(),
  parents: size,
  purges: v.array(v.object({ offset: u64, index: size })),
  segments: v.array(segment),
});

const topic = v.object({
  name: v.string(),
  isHeld: v.boolean(),
  releasedAt: size,
  isDisputed: v.boolean(),
  isMigrating: v.boolean(),
  ranges: v.array(range),
  positions: v.array(
    v.object({
      group: v.string(),
      range: u64,
      offset: u64,
      inherited: v.exactOptional(v.literal(true)),
    }),
  ),
});

const memberFields = {
  group: v.string(),
  node: v.string(),
  machine: v.string(),
  voters: names,
  directory: v.string(),
  applied: v.number(),
  log: v.object({
    lastIndex: v.number(),
    terms: v.pipe(v.array(v.object({ index: v.number(), term: v.number() })), v.nonEmpty()),
    electedAt: v.array(v.tuple([v.number(), u64])),
    hasCommands: v.boolean(),
  }),
};

const state = v.object({
  node: v.string(),
  directory: v.string(),
  isReadable: v.boolean(),
  members: v.array(
    v.object({
      ...memberFields,
      isRegistered: v.boolean(),
      hasChangedVoters: v.boolean(),
      unusedSegments: v.nullable(size),
    }),
  ),
  faults,
  absentMembers: v.array(v.object({ group: v.string(), directory: v.string() })),
  strayFiles: names,
  copies: names,
  otherNames: names,
});

const member = v.object({
  ...memberFields,
  hasTornEntries: v.boolean(),
  term: v.nullable(v.number()),
  isGuess: v.boolean(),
  faults,
  replay: v.nullable(
    v.object({
      topics: v.array(topic),
      voters: names,
      version: v.number(),
      unknownRules: v.nullable(v.string()),
      lastChange: size,
      changedAt: v.nullable(u64),
    }),
  ),
});

/** Validates the Raft state that a host reports. */
export const nodeRaft: v.GenericSchema<unknown, NodeRaft> = v.object({
  state,
  members: v.array(member),
  faults,
});
