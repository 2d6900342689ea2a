/* Finds the backups and the intact records of a site. It shares no code with the product. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { crc32 } from 'node:zlib';
import { QUARANTINE, type Site } from './site.js';

const HEADER_BYTES = 10;
/** A backup may omit its trailing zeros, and a record without headers ends in four. */
const OMITTED_ZEROS = Buffer.alloc(4);

/** The files below these directories, as paths from the site. A directory may be missing. */
export function filesIn(site: Site, ...directories: string[]): string[] {
  return directories
    .filter((directory) => existsSync(site.at(directory)))
    .flatMap((directory) =>
      readdirSync(site.at(directory), { recursive: true, withFileTypes: true }),
    )
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(site.cwd, join(parentPath, name)))
    .sort();
}

/** The entries of the local quarantine, and of the quarantines on the volumes in `v`. */
export function entriesOf(site: Site): string[] {
  return filesIn(site, QUARANTINE, 'v')
    .filter((path) => basename(path) === 'manifest.json')
    .map((path) => dirname(path));
}

export function quarantineOf(entry: string): string {
  return entry.slice(0, entry.indexOf(QUARANTINE) + QUARANTINE.length);
}

/** Lists the intact records at any position of a file, each as its offset and its checksum. */
export function recordsOf(file: Buffer): string[] {
  const records: string[] = [];
  for (
    let at = file.indexOf('MQ');
    at >= 0 && at + HEADER_BYTES <= file.length;
    at = file.indexOf('MQ', at + 1)
  ) {
    const [length, checksum] = [file.readUInt32BE(at + 2), file.readUInt32BE(at + 6)];
    const payload = file.subarray(at + HEADER_BYTES, at + HEADER_BYTES + length);
    if (length > 0 && payload.length === length && crc32(payload) === checksum) {
      records.push(`offset ${payload.readBigUInt64BE()} (${checksum.toString(16)})`);
    }
  }
  return records;
}

function recordsIn(site: Site, paths: readonly string[]): Set<string> {
  const contents = (path: string): Buffer =>
    path.includes(QUARANTINE) ? Buffer.concat([site.read(path), OMITTED_ZEROS]) : site.read(path);
  return new Set(paths.flatMap((path) => recordsOf(contents(path))));
}

/** Whether an entry can serve as a donor. */
export function hasRecords(site: Site, entry: string): boolean {
  return recordsIn(site, filesIn(site, entry)).size > 0;
}

/** The intact records in the log directories of the volumes in `parent`. */
export function liveRecords(site: Site, parent = 'v'): Set<string> {
  return recordsIn(site, filesIn(site, ...site.hosts.map((host) => `${parent}/${host}/log`)));
}

/**
 * The intact records on the volumes in `parent` or in a quarantine. The files beside a plan do not count,
 * because the next plan replaces them.
 */
export function storedRecords(site: Site, parent = 'v'): Set<string> {
  return recordsIn(site, filesIn(site, parent, QUARANTINE));
}

export function missingFrom(present: ReadonlySet<string>, expected: Iterable<string>): string[] {
  return [...expected].filter((record) => !present.has(record));
}

/** The ID and the undo command in the JSON result of a change, or `null` if it changed nothing. */
export function printedRun(json: string): { id: string; undo: string } | null {
  if (!json.startsWith('{')) return null;
  const { run } = JSON.parse(json) as { run?: { id: string; undo: string[] } | null };
  return run ? { id: run.id, undo: run.undo.slice(1).join(' ') } : null;
}
