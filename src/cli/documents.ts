import { extname } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { isThere } from '../disk/durable.js';
import { isPipePath, type CommandCall } from '../policy/common/command-call.js';
import { statOf } from './context.js';

/** Options whose value names a JSON document, and what such a document is called. */
const DOCUMENTS: ReadonlyMap<string, string> = new Map([
  ['--metadata', 'metadata'],
  ['--inventory', 'inventory'],
  ['--plan', 'plan'],
  ['--cluster', 'cluster'],
]);

/** Options that may be given several times, so that a shell's pattern can stand for all of their files. */
const REPEATED = ['--metadata', '--inventory', '--donor'];

/** The documents that a call names. */
export function documentsOf({ name, operands = [], options = [] }: CommandCall): string[] {
  const documents = options.filter(({ flag }) => DOCUMENTS.has(flag));
  return [
    ...documents.flatMap(({ value }) => value ?? []),
    ...(name === 'fixture' ? operands : []),
  ];
}

/**
 * Gives each file its option where a shell made several of a pattern (`--metadata *.json`): those that stand behind the
 * first, and end as it does. A document of the name `-` is what comes on stdin.
 */
export function withEachFile(disk: Disk, argv: readonly string[]): string[] {
  const words: string[] = [];
  let flag: string | undefined;
  let ending = '';
  for (const [at, word] of argv.entries()) {
    const previousWord = argv[at - 1];
    if (previousWord && REPEATED.includes(previousWord)) {
      flag = previousWord;
      ending = extname(word);
    } else if (flag !== undefined) {
      if (ending !== '' && extname(word) === ending && statOf(disk, word)?.kind === 'file')
        words.push(flag);
      else flag = undefined;
    }
    words.push(word === '-' && previousWord && DOCUMENTS.has(previousWord) ? '/dev/stdin' : word);
  }
  return words;
}

/**
 * The call as it can be typed again: what came through a pipe has no name that lasts, and is called after its option.
 *
 * @param isPipe whether a document's path is that of a pipe.
 * @returns also the names that were made up, of which no file is there.
 */
export function withNames(
  disk: Disk,
  call: CommandCall,
  isPipe: (path: string) => boolean,
): { readonly call: CommandCall; readonly newNames: readonly string[] } {
  const names = new Map<string, string>();
  const nameOf = (path: string, flag: string): string => {
    if (!isPipe(path) && !isPipePath(path)) return path;
    const name =
      names.get(path) ?? freeName(disk, DOCUMENTS.get(flag) ?? 'document', [...names.values()]);
    names.set(path, name);
    return name;
  };
  const options = call.options?.map((option) => ({
    ...option,
    ...(option.value !== undefined &&
      DOCUMENTS.has(option.flag) && { value: nameOf(option.value, option.flag) }),
    ...(option.cluster !== undefined && { cluster: nameOf(option.cluster, '--cluster') }),
  }));
  return { call: { ...call, ...(options && { options }) }, newNames: [...names.values()] };
}

function freeName(disk: Disk, front: string, takenNames: readonly string[]): string {
  for (let number = 1; ; number++) {
    const name = `${front}${number === 1 ? '' : `-${number}`}.json`;
    if (!takenNames.includes(name) && !isThere(disk, name)) return name;
  }
}
