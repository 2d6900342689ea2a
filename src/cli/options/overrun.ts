import { parseCopyKey } from '../../control-plane/copy-key.js';
import { DEFAULT_BATCH_SIZE } from '../../policy/commands/plan-defaults.js';
import { IGNORE_FORMAT } from './common.js';
import {
  defaultOption,
  flagOption,
  GROUPS,
  listOption,
  optionGroup,
  parsedOption,
} from './kinds.js';
import { CLUSTER_OPTIONS, TRUST_METADATA } from './nodes.js';
import { integerParser } from './parsers.js';

const BATCH_OPTIONS = optionGroup(GROUPS.batch, {
  segments: listOption('--segment <name>', 'only this segment', String),
  batchSize: defaultOption(
    '--batch-size <n>',
    'maximum copies per batch',
    integerParser(1),
    `${DEFAULT_BATCH_SIZE}`,
  ),
  after: parsedOption(
    '--after <segment/node>',
    'start after this copy, and wrap around to the start of the list unless --no-wrap is given. Pass next_after of the previous batch, until is_last is true',
    (text) => parseCopyKey(text, '--after'),
  ),
  wraps: flagOption(
    '--no-wrap',
    'end the last batch at the end of the list, instead of filling it from the start',
  ),
  replicationFactor: parsedOption(
    '--replication-factor <n>',
    'skip segments with fewer replicas than this (default: skip none)',
    integerParser(1),
  ),
  partial: flagOption(
    '--partial',
    'include segments with a replica on a node that was not given or cannot be reached. This can remove acknowledged records that the replica has too',
  ),
  failed: listOption(
    '--failed <segment/node>',
    'exclude this copy because its node has marked it as failed',
    (text) => parseCopyKey(text, '--failed'),
  ),
});

/** Options that select the batch of copies for `plan-overrun` and `settle`. */
export const OVERRUN_OPTIONS = {
  ...CLUSTER_OPTIONS,
  ...BATCH_OPTIONS,
  trustMetadata: TRUST_METADATA,
  ignoreFormat: IGNORE_FORMAT,
};
