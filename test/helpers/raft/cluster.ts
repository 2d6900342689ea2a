import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { malachi } from '../cli/cli.js';
import { tempCopy } from '../disk/temp.js';
import { contentState } from '../disk/tree-state.js';
import { noop, numbered } from './encoder.js';
import { CREATE, VOLUMES, findFile, flip, goldenCase, nodeName, writeMember } from './volumes.js';

/** A temporary copy of a golden case, in which commands run. */
export function cluster(name: string) {
  const cwd = tempCopy(goldenCase(name));
  const at = (path: string) => join(cwd, path);
  return {
    at,
    run: (line: string) => malachi(line.split(' '), { cwd }),
    text: (path: string) => readFileSync(at(path), 'latin1'),
    contents: () => VOLUMES.map((volume) => contentState(at(volume))),
    corrupt: (volumes = VOLUMES) =>
      volumes.forEach((volume) => flip(findFile(at(volume), '.wal'), 500)),
    /** Replaces the Raft log of every node. */
    setLog: (...commands: Buffer[]) => {
      for (const volume of VOLUMES) {
        const directory = at(`${volume}/ra/${nodeName(volume)}`);
        rmSync(directory, { recursive: true });
        cpSync(writeMember(volume, numbered([noop(12), CREATE, ...commands])), directory, {
          recursive: true,
        });
      }
    },
  };
}
