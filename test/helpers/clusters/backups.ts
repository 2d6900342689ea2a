import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pack, type Header } from 'tar-stream';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { tempCopy } from '../disk/temp.js';
import { fixtures } from './golden.js';

/** The segment of fixtures/three-nodes that is intact on every node, and is in fixtures/archives. */
export const SEGMENT = 'bills-r0-s2';
export const LOG = `${SEGMENT}/00000000000000000050.log`;
export const INTACT = readFileSync(join(fixtures, 'three-nodes/n1', LOG));
export const NODES = ['n1', 'n2', 'n3'];

/** Another history of the segment, with records of the same size. */
export const DIVERGENT = Buffer.concat(
  Array.from({ length: 15 }, (_, at) => {
    const value = Buffer.alloc(INTACT.length / 15 - 39, 'other');
    return encodeFrame({ offset: BigInt(50 + at), timestamp: 1n, key: null, value, headers: [] });
  }),
);

export function archiveFixture(name: string): string {
  return join(fixtures, 'archives', name);
}

export type Entry = Partial<Header> & { readonly name: string; readonly data?: Buffer | string };

export async function tarOf(entries: readonly Entry[]): Promise<Buffer> {
  const archive = pack();
  for (const { data = '', ...header } of entries) archive.entry(header, data);
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Copies fixtures/three-nodes and destroys offset 52 of the segment on every node. */
export function clusterWithLoss() {
  const directory = tempCopy(join(fixtures, 'three-nodes'));
  const corrupt = Buffer.from(INTACT).fill(0xff, 180, 200);
  for (const node of NODES) writeFileSync(join(directory, node, LOG), corrupt);
  const nodes = NODES.flatMap((node) => ['--node', `malachi@${node}=${join(directory, node)}`]);
  return {
    directory,
    corrupt,
    args: [...nodes, '--metadata', join(directory, 'metadata.json')],
    quarantine: ['--quarantine', join(directory, 'quarantine')],
    logs: () => NODES.map((node) => readFileSync(join(directory, node, LOG))),
    /** Writes a file outside the log directories and returns its path. */
    write(name: string, bytes: Buffer): string {
      writeFileSync(join(directory, name), bytes);
      return join(directory, name);
    },
  };
}
