import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { FileSource } from '../../disk/file-source.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { badSectorsIn } from '../../engine/runtime/bad-sectors.js';
import { StorageError, isStorageError, orNull } from '../../errors.js';
import { FORMAT_MARKER, isCopyName, isShardName } from '../../format/layout/names.js';
import { prefixSource } from '../../format/scan/byte-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';
import { hashCopy } from '../copy-contents.js';
import { readBlock } from '../../engine/reading/read-block.js';
import type { ListedCopy, Requests, Responses } from '../messages.js';
import { isCopyFileName } from '../plan-schema.js';
import type { Agent } from './agent.js';
import { RootState, copyStamp, readMarker, resolveRoot } from './root-state.js';

export async function list(agent: Agent, request: Requests['list']): Promise<Responses['list']> {
  const { disk } = agent;
  const root = resolveRoot(agent);
  const state = await RootState.of(agent, root);
  const segments = new Set(request.segments);
  const directories = state.paths.filter((path) => isCopyName(basename(path)));
  const copies: ListedCopy[] = [];
  for (const path of directories.filter((one) => segments.has(basename(one)))) {
    const copy = state.listing.obstacleOf(basename(path))
      ? null
      : orNull(() => listCopy(disk, root, path), isStorageError);
    copies.push(copy ?? { path, access: 'unreadable', files: [] });
    await yieldToEventLoop();
  }
  const planned = new Set(request.planned);
  const readable = [
    ...copies.filter(({ access }) => access !== 'unreadable'),
    ...directories.flatMap((path) => (planned.has(basename(path)) ? { path } : [])),
  ];
  const named = resolve(agent.target.root);
  return {
    // The Raft directory is beside the link, not beside the directory that it leads to.
    root: join(disk.realPath(dirname(named)), basename(named)),
    stamp: state.fingerprint(),
    fingerprint: state.fingerprint(readable),
    layout: state.layout(readable),
    format: readMarker(disk, root, FORMAT_MARKER),
    shards: disk.readDirectory(root).flatMap(({ name }) => (isShardName(name) ? name : [])),
    directories,
    copies,
  };
}

function listCopy(disk: Disk, root: string, path: string): ListedCopy | null {
  const directory = join(root, path);
  const stamp = copyStamp(disk, directory);
  const files = hashCopy(disk, directory, true);
  return files && { path, access: isLinked(disk, directory) ? 'linked' : 'writable', stamp, files };
}

export function isLinked(disk: Disk, directory: string): boolean {
  return (
    disk.realPath(directory) !== directory ||
    disk.readDirectory(directory).some(({ name, kind }) => kind === 'link' && isCopyFileName(name))
  );
}

/** @throws StorageError for a bad sector. */
export async function read(agent: Agent, { files }: Requests['read']): Promise<Responses['read']> {
  const root = resolveRoot(agent);
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  for (const { path, name, ranges } of files) {
    const file = FileSource.open(agent.disk, join(root, path, name));
    const source = new TolerantSource(file);
    try {
      for (const { position, bytes } of ranges) {
        const range = prefixSource(source, Math.min(source.size, position + bytes));
        for (let at = position; at < position + bytes; at += BLOCK_BYTES) {
          const block = readBlock(range, at, buffer);
          const problem = badSectorsIn(file.path, source);
          if (problem) throw new StorageError(problem.code, problem.path, problem.message);
          await agent.send(block);
        }
      }
    } finally {
      file.close();
    }
  }
  return {};
}
