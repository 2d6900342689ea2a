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

/** A file that was kept, for the one in its place knows less of some topics. */
export interface KeptFile {
  readonly path: string;
  /** Those that are gone or were newer; none if the file could not be read as metadata. */
  readonly topics: readonly string[];
}

/** What `--metadata` reads at most. */
const MOST_BYTES = 500_000_000;

/**
 * Puts metadata into the place of what stands there: the old file or the new one, whenever it is cut short. An old one
 * that knows more is kept beside it: a control plane that has lost its state lists fewer topics, too.
 *
 * @param now names what is kept, in milliseconds since the Unix epoch.
 * @param onInterrupt registers what an interrupted process tidies up. @returns takes that back.
 * @throws StorageError
 */
export async function writeMetadata(
  disk: Disk,
  place: OutputPlace,
  topics: readonly TopicText[],
  now: number,
  onInterrupt?: OnInterrupt,
): Promise<KeptFile | null> {
  const backup = place.replaces ? keepAside(disk, place.path, topics, now) : null;
  const file = new NewFile(disk, place);
  await writeNewFile(file, onInterrupt, () => {
    for (const piece of metadataPieces(topics)) file.write(Buffer.from(piece));
  });
  return backup;
}

function keepAside(
  disk: Disk,
  path: string,
  topics: readonly TopicText[],
  now: number,
): KeptFile | null {
  const bytes = readSmallFile(disk, path, MOST_BYTES);
  if (bytes.length === 0) return null;
  const ahead = orNull(() => topicsAhead(path, bytes, topics), isInvalidInput);
  if (ahead?.length === 0) return null;
  const time = new Date(now).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const backup = `${path}.${time}`;
  replaceFile(disk, backup, bytes);
  return { path: backup, topics: ahead ?? [] };
}
