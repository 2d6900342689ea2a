import {
  metadataPieces,
  topicsAhead,
  type TopicText,
} from '../../control-plane/node-api/topic-text.js';
import type { Disk } from '../../disk/disk.js';
import { replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { isInvalidInput, orNull } from '../../errors.js';
import { NewFile, writeNewFile } from '../../engine/output-files/new-file.js';
import type { OutputPlace } from '../../engine/output-files/output-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';

/** A backup of the previous metadata file, which had information that the new file lacks. */
export interface MetadataBackup {
  readonly path: string;
  /** Topics that are missing or older in the new file; empty if the old file was invalid. */
  readonly topics: readonly string[];
}

/** The file size limit of `--metadata`. */
const MAX_FILE_BYTES = 500_000_000;

/**
 * Atomically replaces the metadata file. Backs up the old file first if it has more or newer
 * topics, because the control plane may have lost its state.
 *
 * @param now epoch milliseconds, used in the backup's name.
 * @param onInterrupt registers cleanup to run if the process is interrupted.
 * @throws StorageError
 */
export async function writeMetadata(
  disk: Disk,
  place: OutputPlace,
  topics: readonly TopicText[],
  now: number,
  onInterrupt?: OnInterrupt,
): Promise<MetadataBackup | null> {
  const backup = place.replaces ? backUpIfNewer(disk, place.path, topics, now) : null;
  const file = new NewFile(disk, place);
  await writeNewFile(file, onInterrupt, () => {
    for (const piece of metadataPieces(topics)) file.write(Buffer.from(piece));
  });
  return backup;
}

function backUpIfNewer(
  disk: Disk,
  path: string,
  topics: readonly TopicText[],
  now: number,
): MetadataBackup | null {
  const bytes = readSmallFile(disk, path, MAX_FILE_BYTES);
  if (bytes.length === 0) return null;
  const ahead = orNull(() => topicsAhead(path, bytes, topics), isInvalidInput);
  if (ahead?.length === 0) return null;
  const time = new Date(now).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const backup = `${path}.${time}`;
  replaceFile(disk, backup, bytes);
  return { path: backup, topics: ahead ?? [] };
}
