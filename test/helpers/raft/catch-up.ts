import { cpSync, readdirSync } from 'node:fs';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { readNode } from '../../../src/engine/raft/node-directory.js';
import { nodeOf } from '../gate/metadata.js';
import type { Site } from '../gate/site.js';

/** No entry can be appended to a real Raft log, so a node catches up by taking the files of the most advanced one. */
export function copyLongestRaftLog(site: Site, host: string): void {
  const directoryOf = (one: string): string => `${site.raDir(one)}/${nodeOf(one)}`;
  const entriesOn = (one: string): number =>
    readNode(nodeDisk, site.at(directoryOf(one))).state.members.reduce(
      (sum, { log }) => sum + log.lastIndex,
      0,
    );
  const source = readdirSync(site.at('v')).reduce(
    (longest, one) => (entriesOn(one) > entriesOn(longest) ? one : longest),
    host,
  );
  if (source === host) return;
  const directory = directoryOf(host);
  site.remove(directory);
  cpSync(site.at(directoryOf(source)), site.at(directory), { recursive: true });
  for (const path of readdirSync(site.at(directory), { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('/config')) continue;
    const config = String(site.read(`${directory}/${path}`));
    site.write(
      `${directory}/${path}`,
      config.replace(/(\bid =>\s*\{[^,]+,)[^}]+/, `$1${nodeOf(host)}`),
    );
  }
}
