import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { shortDigest } from '../../policy/scrub/file-key.js';
import type { SealedFiles } from './sealed-files.js';

/** Files that are not known to be sealed. */
interface UnsealedFiles {
  files: number;
  bytes: number;
  /** Files that the metadata does not confirm as active, and that may therefore be sealed. */
  doubtful: number;
}

/** Per-node totals for one run. */
export class NodeTally {
  readonly node: NodeRoot;
  readonly files: SealedFiles;
  /** Hash of the node name, used in the state file. */
  readonly id: number;
  readonly problems: Problem[] = [];
  /** Whether the listing is complete, so that unlisted files are known to be deleted. */
  complete = false;
  filesKnown = 0;
  /** `null` until the listing finishes. */
  unsealed: Readonly<UnsealedFiles> | null = null;
  /** Number of sealed segments with records that are assigned to the node and have no file; `null` if unknown. */
  copiesAbsent: number | null = null;
  bytesKnown = 0;
  filesChecked = 0;
  bytesChecked = 0;

  constructor(files: SealedFiles) {
    this.files = files;
    this.node = files.node;
    this.id = shortDigest(this.node.node).readUInt32LE(0);
  }

  /** Whether unlisted files can be dropped from the state. An empty volume may be unmounted. */
  get mayForget(): boolean {
    return this.complete && this.filesKnown > 0;
  }
}
