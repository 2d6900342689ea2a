/* Hashes copies, and the starts of their log files, to prove that one copy is a prefix of another. */
import { createHash } from 'node:crypto';
import { join, relative } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import { withLogFile } from '../../engine/reading/scan-log-file.js';
import { runCooperatively, yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { isStorageError } from '../../errors.js';
import {
  MANIFEST_SUFFIX,
  SIDECAR_SUFFIX,
  fileStem,
  isShardName,
  parseLogName,
} from '../../format/layout/names.js';
import { readInChunks } from '../../format/scan/byte-source.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import { encodeManifest, manifestToLeave } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import { BLOCK_BYTES, type FileContents } from '../../policy/advice/plan/plan.js';
import type { DigestedFile, Prefix, SourceQuery } from '../../policy/advice/plan/prefix-copies.js';
import type { Requests, Responses } from '../messages.js';
import { isCopyFileName } from '../plan-schema.js';
import type { Agent } from './agent.js';
import { isLinked } from './list.js';
import { copyStamp, resolveRoot } from './root-state.js';

export async function digest(
  agent: Agent,
  request: Requests['digest'],
): Promise<Responses['digest']> {
  const { disk, target } = agent;
  const root = resolveRoot(agent);
  const listing = await RootListing.of(disk, root, target);
  const copies: Responses['digest']['copies'] = [];
  for (const { segment, asSource } of request.copies) {
    const directory = listing.get(segment);
    if (!directory) continue;
    try {
      const place = { path: relative(root, directory), isLinked: isLinked(disk, directory) };
      const stamp = copyStamp(disk, directory);
      copies.push([
        segment,
        { ...place, stamp, ...(await digestCopy(agent, directory, asSource)) },
      ]);
    } catch (error) {
      // The segment is then staged, which reports the fault.
      if (!isStorageError(error) || error.code === 'ECONNRESET') throw error;
    }
    await yieldToEventLoop();
  }
  return { isSharded: disk.readDirectory(root).some(({ name }) => isShardName(name)), copies };
}

async function digestCopy(agent: Agent, directory: string, query: SourceQuery | null) {
  const { disk } = agent;
  const names = disk
    .readDirectory(directory)
    .flatMap(({ name }) => (isCopyFileName(name) ? name : []));
  const lastLog = names.findLast((name) => parseLogName(name) !== null);
  const prefixesByName = Map.groupBy(query?.prefixes ?? [], ({ name }) => name);
  const files: DigestedFile[] = [];
  const derived: FileContents[] = [];
  for (const name of names) {
    const path = join(directory, name);
    const baseOffset = parseLogName(name);
    if (!query || baseOffset === null) {
      files.push({ name, ...hashFile(disk, path, baseOffset !== null) });
      continue;
    }
    const isSealed = query.isSealed || name !== lastLog;
    const sidecar = isSealed ? new SidecarBuilder(DEFAULT_INDEX_INTERVAL) : undefined;
    const content = isSealed && query.hasManifests ? new FileContent() : undefined;
    const hash = new PrefixHash((prefixesByName.get(name) ?? []).map(({ bytes }) => bytes));
    const options = {
      baseOffset,
      parse: true,
      ...(sidecar && { sidecar }),
      ...(content && { content }),
      onValidBytes: hash.update,
    };
    const { validBytes } = await runCooperatively(
      withLogFile(disk, path, (source, kernel) => readLogFile(source, kernel, options)),
    );
    const data = hash.digest();
    withFile(disk, path, (file) => {
      for (const chunk of readInChunks(file, validBytes, file.size)) hash.update(chunk);
    });
    const summary = content?.summary(validBytes) ?? null;
    files.push({
      name,
      ...hash.digest(),
      data,
      prefixes: hash.prefixes,
      ...(summary && { fullManifestSha256: digestOf(encodeManifest(summary)) }),
    });
    const stem = fileStem(baseOffset);
    if (sidecar) derived.push(await sendFile(agent, stem + SIDECAR_SUFFIX, sidecar.bytes()));
    const manifest = manifestToLeave(null, summary);
    if (manifest) derived.push(await sendFile(agent, stem + MANIFEST_SUFFIX, manifest));
  }
  return { files, derived };
}

function hashFile(disk: Disk, path: string, isLog: boolean): Omit<DigestedFile, 'name'> {
  return withFile(disk, path, (file) => {
    const hash = new PrefixHash([]);
    const end = isLog ? writtenEnd(file, 0) : file.size;
    for (const chunk of readInChunks(file, 0, end)) hash.update(chunk);
    const data = hash.digest();
    for (const chunk of readInChunks(file, end, file.size)) hash.update(chunk);
    return { ...hash.digest(), data, prefixes: [] };
  });
}

async function sendFile(agent: Agent, name: string, bytes: Uint8Array): Promise<FileContents> {
  const blocks: string[] = [];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = bytes.subarray(at, at + BLOCK_BYTES);
    blocks.push(digestOf(block));
    await agent.send(block);
  }
  return { name, bytes: bytes.length, sha256: digestOf(bytes), blocks };
}

/** A SHA-256 that also records its value at given lengths. */
class PrefixHash {
  readonly prefixes: Prefix[] = [];
  readonly #hash = createHash('sha256');
  /** Descending. */
  readonly #lengths: number[];
  #bytes = 0;

  constructor(lengths: readonly number[]) {
    this.#lengths = lengths.toSorted((a, b) => b - a);
    this.update(new Uint8Array(0));
  }

  readonly update = (chunk: Uint8Array): void => {
    const next = this.#lengths.at(-1) ?? Infinity;
    const part = chunk.subarray(0, next - this.#bytes);
    this.#hash.update(part);
    this.#bytes += part.length;
    if (this.#bytes < next) return;
    this.#lengths.pop();
    this.prefixes.push(this.digest());
    this.update(chunk.subarray(part.length));
  };

  digest(): Prefix {
    return { bytes: this.#bytes, sha256: this.#hash.copy().digest('hex') };
  }
}
