import { TAG, TERM_VERSION, TermReader } from './term.js';

/**
 * Replaces atoms in an encoded term, all at once, and copies every other byte. Binaries, pids and references
 * stay as they are. A compressed term that changes is returned uncompressed.
 *
 * @param names ASCII atoms of up to 255 bytes, by the atom that they replace.
 * @returns `bytes` itself if nothing changes.
 * @throws RaftFormatError
 */
export function renameAtoms(bytes: Buffer, names: ReadonlyMap<string, string>): Buffer {
  const isCompressed = bytes[1] === TAG.compressed;
  if (!isCompressed && ![...names.keys()].some((name) => bytes.includes(name))) return bytes;
  const reader = new TermReader(bytes);
  const parts: Buffer[] = [Buffer.of(TERM_VERSION)];
  let copied = reader.position;
  reader.visitAtoms((atom, start) => {
    const name = names.get(atom);
    if (name === undefined) return;
    parts.push(reader.bytes.subarray(copied, start));
    parts.push(Buffer.of(TAG.smallAtom, name.length), Buffer.from(name));
    copied = reader.position;
  });
  return parts.length === 1 ? bytes : Buffer.concat([...parts, reader.bytes.subarray(copied)]);
}
