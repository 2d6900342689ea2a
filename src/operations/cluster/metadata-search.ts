import { InvalidInputError } from '../../errors.js';

export interface MetadataSearch {
  /** The Raft directories that the operator has named. */
  readonly raDirs: readonly string[];
  /** Whether to use the Raft state on the volumes if `raDirs` is empty. */
  readonly usesVolumes: boolean;
  /** The command's result lists the faults of the Raft state, so they need no note. */
  readonly listsFaults: boolean;
}

/**
 * Decides where to look for Raft state that can supply the metadata.
 *
 * @param batch the path of a saved batch, which has its own seals.
 * @throws InvalidInputError
 */
export function metadataSearch(
  raDirs: readonly string[],
  inventories: readonly string[],
  batch: string | undefined,
): MetadataSearch {
  if (raDirs.length > 0 && inventories.length > 0)
    throw new InvalidInputError(
      '--ra-dir: cannot be combined with --inventory, because each host needs the metadata as a file. Save it with "malachi metadata --ra-dir DIR --out FILE"',
    );
  return {
    raDirs,
    usesVolumes: inventories.length === 0 && batch === undefined,
    listsFaults: false,
  };
}
