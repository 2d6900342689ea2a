import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { shortDigest } from '../../policy/scrub/file-key.js';
import type { SealedFiles } from './sealed-files.js';

/** Files that are not sealed, as far as is known. */
interface UnsealedFiles {
  files: number;
  bytes: number;
  /** Those that no metadata says to be written to: they may well be sealed. */
  doubtful: number;
}

/** What one run knows of one node. */
export class NodeTally {
  readonly node: NodeRoot;
  readonly files: SealedFiles;
  /** Stands for its name in the state. */
  readonly id: number;
  readonly problems: Problem[] = [];
  /** Every sealed file was listed: one that was not is gone. */
  complete = false;
  filesKnown = 0;
  /** `null` until all are listed. */
  unsealed: Readonly<UnsealedFiles> | null = null;
  /** Sealed segments of which it is to have a copy, and has no file; `null` if that is not known. */
  copiesAbsent: number | null = null;
  bytesKnown = 0;
  filesChecked = 0;
  bytesChecked = 0;

  constructor(files: SealedFiles) {
    this.files = files;
    this.node = files.node;
    this.id = shortDigest(this.node.node).readUInt32LE(0);
  }

  /** Whether files that are not listed may be forgotten. A root with none at all is more likely not mounted. */
  get mayForget(): boolean {
    return this.complete && this.filesKnown > 0;
  }
}
