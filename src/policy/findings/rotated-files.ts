/* Log files that logrotate or an operator renamed, compressed or copied within their directory. */
import { parseLogName } from '../../format/layout/names.js';

export interface RenamedLog {
  /** The name of the original log file. */
  readonly log: string;
  readonly kind: 'rotated' | 'backup';
}

const ROTATED = /^([._-]\d[\d._-]*)?(\.(gz|bz2|xz|zst|lz4|lzma|zip|Z))?$/;
const BACKUP = /^(~|[._-](bak|backup|orig|old|save)\b.*)$/;

/** Returns `null` for other names, including the temporary files of `malachi` and the server. */
export function parseRenamedLog(name: string): RenamedLog | null {
  const [, log = '', suffix = ''] = /^(\d+\.log)(.+)$/.exec(name) ?? [];
  if (parseLogName(log) === null) return null;
  if (ROTATED.test(suffix)) return { log, kind: 'rotated' };
  return BACKUP.test(suffix) ? { log, kind: 'backup' } : null;
}

/**
 * Whether a renamed file appears to have records that its log file lacks. A larger backup is no
 * evidence, because it may predate the truncation of an overrun or a torn tail.
 *
 * @param logBytes 0 if the log file is empty or starts with blank space.
 */
export function displacesLog({ kind }: RenamedLog, bytes: number, logBytes: number): boolean {
  return logBytes === 0 || (kind === 'rotated' && bytes > logBytes);
}
