/* The cluster in which the conditions of the reader matrix occur. */
import { readdirSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { unpackCurrent } from '../advice/current-volumes.js';
import { runInProcess, type CommandResult } from '../cli/in-process.js';
import { encodeIndex, logName } from '../clusters/log-files.js';
import { FaultyDisk } from '../disk/faulty-disk.js';
import { copyVolume } from '../disk/volumes.js';
import { FRAME_BYTES, frames, nameOf, type Segment } from '../gate/metadata.js';
import { copyPath, logPath, Site } from '../gate/site.js';
import { manifestOf } from '../records/sidecar-consistency.js';

export const SEALED: Segment = { seq: 0, start: 0, length: 10 };
/** Its offsets 10 to 14 are in a sealed file, and 15 to 19 in the last file. */
export const ACTIVE: Segment = { seq: 1, start: 10, length: null };
export const LAST_FILE: Segment = { ...ACTIVE, start: 15 };

/** Three stopped and healthy nodes with Raft state. n1 is the primary of both segments. */
export class MatrixCluster extends Site {
  /** The segment that the commands for a single segment are given. */
  segment = nameOf(SEALED);
  /** The disk of each command. */
  newDisk: () => Disk = () => nodeDisk;

  constructor() {
    super();
    for (const host of this.hosts) {
      this.writeSealedFile(host, SEALED, frames(0, 10));
      this.write(`${copyPath(host, SEALED)}/SEALED`, '');
      this.writeSealedFile(host, ACTIVE, frames(10, 15));
      this.write(logPath(host, LAST_FILE), frames(15, 20));
    }
    this.list(SEALED, ACTIVE);
  }

  /** Writes the same metadata to the Raft state and to `metadata.json`. */
  list(...segments: Segment[]): void {
    this.writeRaft(segments);
    this.writeMetadata(segments);
  }

  /** Writes a sealed file with a correct manifest, and an index of every record. */
  writeSealedFile(host: string, file: Segment, bytes: Buffer): void {
    const positions = Array.from({ length: bytes.length / FRAME_BYTES }, (_, n) => n * FRAME_BYTES);
    const records = positions.map((position) => bytes.subarray(position, position + FRAME_BYTES));
    const entries = positions.map((position, n) => ({
      offset: BigInt(file.start + n),
      position: BigInt(position),
    }));

    this.write(logPath(host, file), bytes);
    this.write(logPath(host, file, '.sealed'), '');
    this.write(logPath(host, file, '.idx'), encodeIndex(entries));
    this.write(logPath(host, file, '.manifest'), manifestOf(records, bytes.length));
  }

  /** Replaces a copy with one unsealed file, as a follower has it. */
  writePlainCopy(host: string, segment: Segment, bytes: Buffer): void {
    this.remove(copyPath(host, segment));
    this.write(`${copyPath(host, segment)}/${logName(segment.start)}`, bytes);
  }

  /** Replaces the volumes with those of an archive in `fixtures/golden-current`. */
  async replaceWith(archive: string, segment: string): Promise<void> {
    this.remove('v');
    this.remove('metadata.json');
    copyVolume(join(unpackCurrent(archive), 'v'), this.at('v'));
    await this.malachi('metadata v --out metadata.json');
    this.segment = segment;
  }

  /** Runs a command that makes all its changes, and then fails to remove its marker. */
  async leaveMarker(marker: string, line: string): Promise<void> {
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path }) => name === 'unlink' && path.endsWith(`/${marker}`),
    );
    await this.malachi(`${line} --apply`, disk);
  }

  /** `scrub` postpones the copies that have changed recently. */
  backdate(): void {
    for (const path of readdirSync(this.at('v'), { recursive: true, encoding: 'utf8' }))
      utimesSync(this.at(`v/${path}`), 1, 1);
  }

  /** The `--node` options for the volumes that exist. */
  get presentNodes(): string {
    const optionOf = (host: string): string =>
      `--node ${readdirSync(this.at(`v/${host}/ra`)).join()}=v/${host}/log`;
    return readdirSync(this.at('v')).map(optionOf).join(' ');
  }

  /** Runs a command line in this process. Its words need no quoting. */
  async malachi(line: string, disk = this.newDisk()): Promise<CommandResult> {
    const home = process.cwd();
    process.chdir(this.cwd);
    try {
      return await runInProcess(line.split(' '), disk);
    } finally {
      process.chdir(home);
    }
  }
}
