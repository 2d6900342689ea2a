/* What counts toward the exit code of `metadata`. */
import { findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { MetadataResult } from './save-metadata.js';
import type { RaftMetadataResult } from './save-raft-metadata.js';

const FILE_WEIGHTS: Weights<Omit<MetadataResult, 'url'>> = {
  written: (isWritten) => findingIf(!isWritten),
  errors: worstError,

  // Before 0.30.0, no node can tell whether it is cut off.
  checkedForIsolation: 'informs',

  out: 'informs',
  topics: 'informs',
  processNames: 'informs',
  keptAside: 'informs',
};

export const NODE_METADATA_WEIGHTS: Weights<MetadataResult> = { ...FILE_WEIGHTS, url: 'informs' };

export const RAFT_METADATA_WEIGHTS: Weights<RaftMetadataResult> = {
  ...FILE_WEIGHTS,
  groups: (groups) => findingIf(groups.some(({ hasMajority }) => !hasMajority)),
  uncertainties: ifAny,
  uncertainSegments: ifAny,

  // The snapshot is correct despite these. Only `diagnose` decides whether a node may start.
  bootFaults: 'informs',

  raDirs: 'informs',
};
