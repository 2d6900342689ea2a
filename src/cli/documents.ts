import { extname } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { freeJsonName } from '../engine/output-files/output-place.js';
import { isPipePath, type CommandCall } from '../policy/commands/command-call.js';
import { statOf } from './context.js';

/** Options that take a JSON file, with the base name to suggest if the file is piped in. */
const DOCUMENTS: ReadonlyMap<string, string> = new Map([
  ['--metadata', 'metadata'],
  ['--inventory', 'inventory'],
  ['--plan', 'batch'],
  ['--cluster', 'cluster'],
]);

/** Repeatable options that accept a shell glob. */
const REPEATED = ['--metadata', '--inventory', '--donor'];

/** Maps the JSON input `-` to /dev/stdin. */
export function documentPath(word: string): string {
  return word === '-' ? '/dev/stdin' : word;
}

/** Paths of the JSON input files on a command line. */
export function documentsOf({ name, operands = [], options = [] }: CommandCall): string[] {
  const documents = options.filter(({ flag }) => DOCUMENTS.has(flag));
  return [
    ...documents.flatMap(({ value }) => value ?? []),
    ...(name === 'fixture' ? operands.map(documentPath) : []),
  ];
}

/**
 * Supports globs such as `--metadata *.json` by repeating the flag before each following file that
 * has the same extension as the first. Also applies `documentPath` to `--flag -` and `--flag=-`.
 */
export function expandFileOptions(disk: Disk, argv: readonly string[]): string[] {
  const words: string[] = [];
  let flag: string | undefined;
  let extension = '';
  for (const [at, word] of argv.entries()) {
    const previousWord = argv[at - 1];
    if (previousWord && REPEATED.includes(previousWord)) {
      flag = previousWord;
      extension = extname(word);
    } else if (flag !== undefined) {
      if (extension !== '' && extname(word) === extension && statOf(disk, word)?.kind === 'file')
        words.push(flag);
      else flag = undefined;
    }
    if (previousWord && DOCUMENTS.has(previousWord)) words.push(documentPath(word));
    else if (word.endsWith('=-') && DOCUMENTS.has(word.slice(0, -2)))
      words.push(word.replace(/-$/, documentPath));
    else words.push(word);
  }
  return words;
}

/**
 * Makes a command line reusable by replacing pipe paths, which are temporary, with file names
 * derived from their options.
 *
 * @returns the rewritten call and the generated names, none of which exists on disk.
 */
export function namePipedInputs(
  disk: Disk,
  call: CommandCall,
  isPipe: (path: string) => boolean,
): { readonly call: CommandCall; readonly newNames: readonly string[] } {
  const names = new Map<string, string>();
  const isPiped = (path: string): boolean => isPipe(path) || isPipePath(path);
  const nameOf = (path: string, flag: string): string => {
    if (!isPiped(path)) return path;
    const name =
      names.get(path) ?? freeJsonName(disk, DOCUMENTS.get(flag) ?? 'document', [...names.values()]);
    names.set(path, name);
    return name;
  };
  const options = call.options?.map((option) => ({
    ...option,
    ...(option.value !== undefined &&
      DOCUMENTS.has(option.flag) &&
      isPiped(option.value) && {
        value: nameOf(option.value, option.flag),
        isPiped: true as const,
      }),
    ...(option.cluster !== undefined && { cluster: nameOf(option.cluster, '--cluster') }),
  }));
  return { call: { ...call, ...(options && { options }) }, newNames: [...names.values()] };
}
