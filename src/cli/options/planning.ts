import { parseCopyKey } from '../../control-plane/copy-key.js';
import { IGNORE_FORMAT } from './common.js';
import { defaultOption, flagOption, listOption, parsedOption } from './kinds.js';
import { CLUSTER_OPTIONS } from './nodes.js';
import { wholeNumber } from './parsers.js';

/** Which copies there are, which to plan, and from where on. */
export const PLAN_OPTIONS = {
  ...CLUSTER_OPTIONS,
  segments: listOption('--segment <name>', 'only this segment', String),
  batchSize: defaultOption('--batch-size <n>', 'most copies to plan', wholeNumber(1), '64'),
  after: parsedOption(
    '--after <segment/node>',
    'start just past this copy, and wrap around',
    (text) => parseCopyKey(text, '--after'),
  ),
  replicationFactor: parsedOption(
    '--replication-factor <n>',
    'skip segments with fewer replicas (default: none is)',
    wholeNumber(1),
  ),
  partial: flagOption('--partial', 'also segments with a replica whose node is not supplied'),
  failed: listOption('--failed <segment/node>', 'a copy latched as failed: leave it out', (text) =>
    parseCopyKey(text, '--failed'),
  ),
  ignoreFormat: IGNORE_FORMAT,
};
