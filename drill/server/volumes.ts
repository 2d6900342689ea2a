/* Finds records in a node's files by their values, and damages the files. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PADDING, valueOf } from '../ledger.ts';

function find(volume: string, key: string) {
  for (const name of globSync('log/*/*.log', { cwd: volume })) {
    const path = join(volume, name);
    const bytes = readFileSync(path);
    const at = bytes.indexOf(valueOf(key));
    if (at >= 0) return { path, bytes, at };
  }
  return undefined;
}

export const stores = (volume: string, key: string): boolean => find(volume, key) !== undefined;

function locate(volume: string, key: string) {
  const place = find(volume, key);
  if (!place) throw new Error(`${volume} does not have the record ${key}`);
  return place;
}

/** @param change gets the file's bytes from the start of the record's value. */
function edit(volume: string, key: string, change: (bytes: Buffer) => void): void {
  const { path, bytes, at } = locate(volume, key);
  change(bytes.subarray(at));
  writeFileSync(path, bytes);
}

export function flipBit(volume: string, key: string): void {
  edit(volume, key, (bytes) => bytes.writeUInt8(bytes.readUInt8() ^ 1));
}

/** Overwrites too much of the record for a reconstruction from this copy. */
export function overwriteValue(volume: string, key: string): void {
  edit(volume, key, (bytes) => bytes.fill('?', 0, valueOf(key).length));
}

/** Blanks the file from within the record, as if the disk had lost the last writes. */
export function loseWritesFrom(volume: string, key: string): void {
  edit(volume, key, (bytes) => bytes.fill(0));
}

/** Adds an empty sealed file after the file with that record. */
export function addEmptySealedFile(volume: string, key: string): void {
  const { path, bytes } = locate(volume, key);
  const firstOffset = basename(path, '.log');
  const records = bytes.toString('latin1').split(PADDING).length - 1;
  const stem = String(Number(firstOffset) + records).padStart(firstOffset.length, '0');
  for (const extension of ['log', 'sealed'])
    writeFileSync(join(dirname(path), `${stem}.${extension}`), '');
}

/** Fences the copy that has the record. */
export function fenceCopy(volume: string, key: string): void {
  writeFileSync(join(dirname(locate(volume, key).path), 'SEALED'), '');
}

export function removeRaftState(volume: string): void {
  rmSync(join(volume, 'ra'), { recursive: true });
}

export function replaceDisk(volume: string): void {
  rmSync(volume, { recursive: true });
  mkdirSync(volume);
}
