import { dirname } from 'node:path';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { parseSegmentName } from '../../format/layout/names.js';

/** Totals over the inspected files of one topic. Every replica of a segment is counted. */
export interface TopicTotal {
  /** `null` for files whose directory name identifies no topic. */
  readonly topic: string | null;
  /** Number of segment directories. */
  readonly segments: number;
  readonly files: number;
  /** Records before the first corruption in each file. */
  readonly records: number;
  readonly fileBytes: number;
  readonly validBytes: number;
  /** The size of the records if each were stored uncompressed in its own frame. */
  readonly logicalBytes: number;
}

const EMPTY = { segments: 0, files: 0, records: 0, fileBytes: 0, validBytes: 0, logicalBytes: 0 };

/** Sums file reports by topic. Files must arrive grouped by directory. */
export class TopicTotals {
  readonly #totals = new Map<string | null, TopicTotal>();
  #directory: string | null = null;

  add(file: FileReport): void {
    const topic = parseSegmentName(file.segment)?.topic ?? null;
    const total = this.#totals.get(topic) ?? EMPTY;
    const directory = dirname(file.path);
    this.#totals.set(topic, {
      topic,
      segments: total.segments + (directory === this.#directory ? 0 : 1),
      files: total.files + 1,
      records: total.records + file.records,
      fileBytes: total.fileBytes + file.fileBytes,
      validBytes: total.validBytes + file.validBytes,
      logicalBytes: total.logicalBytes + file.logicalBytes,
    });
    this.#directory = directory;
  }

  /** Returns the totals by topic name, with the unidentified topic last. */
  sorted(): TopicTotal[] {
    return [...this.#totals.values()].sort(({ topic: a }, { topic: b }) =>
      a === null || b === null ? Number(a === null) - Number(b === null) : compareUtf8(a, b),
    );
  }
}
