import { followBatches } from '../../format/healing/corrupt-batches.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { endOf, type FileOutline } from '../model/outline.js';
import type { Run } from './catalogue.js';
import type { KnownSource } from './run-cursor.js';

/** A position in a stored file, and the offset of the batch that is expected there. */
export interface BatchBoundary {
  readonly source: ByteSource;
  readonly position: number;
  readonly offset: bigint;
}

type File = Pick<FileOutline, 'format' | 'baseOffset'>;

/**
 * Returns the boundary after a run, or at the start of the file. Returns `null` for a record file.
 * A file of unknown format may be a batch without its header.
 */
export function batchBoundaryAfter(
  run: Run | undefined,
  { format, baseOffset }: File,
  bytes: KnownSource,
): BatchBoundary | null {
  const offset = run ? endOf(run) : baseOffset;
  if (offset === null || format === 'record') return null;
  const view = bytes.batches?.();
  if (!view) return run ? null : { source: bytes, position: 0, offset };
  const position = run ? view.storedPosition(run.position + run.bytes) : 0;
  // The file may be closed and reopened between reads.
  const readInto: ByteSource['readInto'] = (target, at) =>
    (bytes.batches?.() ?? view).stored.readInto(target, at);
  return { source: { size: view.stored.size, readInto }, position, offset };
}

/**
 * The exclusive end offset that the headers of the corrupt batches after a file's last run declare.
 * Returns `undefined` if there is no readable header.
 *
 * @param rejected the file's rejected runs. They and the batches after them are not part of the log.
 */
export function declaredEnd(
  runs: readonly Run[],
  file: File,
  bytes: KnownSource,
  rejected: readonly Run[] = [],
): bigint | undefined {
  const start = file.format === 'batch' ? batchBoundaryAfter(runs.at(-1), file, bytes) : null;
  if (!start) return undefined;
  let end: bigint | undefined;
  for (const { offset, records } of followBatches(start.source, start.position, start.offset)) {
    if (rejected.some(({ firstOffset }) => firstOffset === offset)) break;
    end = offset + BigInt(records);
  }
  return end;
}
