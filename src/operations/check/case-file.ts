import { basename, isAbsolute, join, normalize, sep } from 'node:path';
import { documentText } from '../../json/document-text.js';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import { DuplicateKey } from '../../json/json-text.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { numberIn, optional } from '../../json/json-fields.js';

/** A parsed `case.json`. */
export interface CheckCase {
  /** The contents of the file. */
  readonly text: string;
  /** The command line, run in the case's directory. */
  readonly args: readonly string[];
  /** `undefined` in a new case, which is valid only if it is about to be recorded. */
  readonly exit: number | undefined;
  /** A subset that the JSON output must contain; `undefined` skips the comparison. */
  readonly json: unknown;
  /** Paths, relative to the case directory, to copy into the temporary working directory. */
  readonly copy: readonly string[];
  /** Run in a temporary copy of the case, because the command may modify files. */
  readonly inCopy: boolean;
  /** For a case that runs in its own directory, the arguments to redirect to a temporary copy. */
  readonly outputs: readonly OutputArgument[];
}

/** `args[index]` is `prefix` followed by `path`. */
interface OutputArgument {
  readonly index: number;
  readonly prefix: string;
  readonly path: string;
}

const CASE_FILE_LIMIT_BYTES = 64 * 1024 * 1024;
const KEYS = ['description', 'args', 'exit', 'json', 'copy'];

/** Where a command can write: anywhere, or only to the values of these options. */
export type CommandWrites = 'anywhere' | readonly string[];

/**
 * @param update whether to accept a new case, which has no `exit`.
 * @throws InvalidInputError with the JSON pointer of the invalid value.
 * @throws StorageError if the file cannot be read.
 */
export function readCase(
  disk: Disk,
  path: string,
  writesOf: (command: string) => CommandWrites,
  update = false,
): CheckCase {
  const text = documentText(path, readSmallFile(disk, path, CASE_FILE_LIMIT_BYTES));
  return parseCase(path, text, writesOf, update);
}

/** @throws InvalidInputError with the JSON pointer of the invalid value. */
export function parseCase(
  path: string,
  text: string,
  writesOf: (command: string) => CommandWrites,
  update = false,
): CheckCase {
  const node = parseJson(path, text);
  requireComparable(node);
  node.onlyKeys(KEYS);
  node.comment('description');
  const args = readStrings(node.field('args'), 'an array of arguments, the command first');
  const [command] = args;
  if (command === undefined) throw node.field('args').error('a command');
  for (const element of node.field('args').elements('an array')) {
    if (String(element.value).includes('\0')) throw element.error('a string without NUL');
  }
  const copy = optional(node, 'copy', (field) => readStrings(field, 'an array of paths'), []);
  const writes = writesOf(command);
  const inCopy = copy.length > 0 || writes === 'anywhere';
  const outputs = inCopy ? [] : outputsAmong(args, writes);
  for (const [index, element] of [...node.field('args').elements('an array')].entries())
    if (inCopy || outputs.some((output) => output.index === index))
      rejectEscapingPath(element, copy);
  if (!update && !node.has('exit'))
    throw node.field('exit').error('an exit code (to record a new case, add --update)');
  return {
    text,
    args,
    exit: optional(node, 'exit', (field) => numberIn(field, 0, 255), undefined),
    json: node.field('json').value,
    copy,
    inCopy,
    outputs,
  };
}

function readStrings(node: JsonNode, expectation: string): string[] {
  return [...node.elements(expectation)].map((element) => {
    if (typeof element.value !== 'string') throw element.error('a string');
    return element.value;
  });
}

function outputsAmong(args: readonly string[], flags: readonly string[]): OutputArgument[] {
  return args.flatMap((word, index) => {
    const prefix = flags.some((flag) => flag === args[index - 1])
      ? ''
      : flags.map((flag) => `${flag}=`).find((start) => word.startsWith(start));
    if (prefix === undefined) return [];
    const path = word.slice(prefix.length);
    return path === '' || path === '-' ? [] : { index, prefix, path };
  });
}

/** Rejects an argument that leads out of the temporary copy. */
function rejectEscapingPath(argument: JsonNode, copy: readonly string[]): void {
  const path = String(argument.value).split('=').find(escapes);
  if (path === undefined) return;
  const copied = pathInCopy(path, copy);
  const advice =
    copied === null
      ? 'to add other files, set "copy": ["../data"] and write "data"'
      : `"copy" puts it there: write ${JSON.stringify(copied)}`;
  throw argument.error(`a path inside the case directory (${advice})`);
}

function escapes(path: string): boolean {
  return isAbsolute(path) || normalize(path).split(sep).includes('..');
}

/** Where `copy` puts a path: `../data/n1` becomes `data/n1`. Returns `null` if the path is not copied. */
function pathInCopy(path: string, copy: readonly string[]): string | null {
  const source = copy
    .map((entry) => join(entry, sep))
    .find((entry) => join(path, sep).startsWith(entry));
  if (source === undefined) return null;
  const copied = join(basename(source), normalize(path).slice(source.length));
  return escapes(copied) ? null : copied;
}

/** Deeper than any command's output, but shallow enough for safe recursion. */
const MAX_DEPTH = 500;

/** Rejects deep nesting, and conflicting keys below the root: every expected key is compared. */
function requireComparable(root: JsonNode): void {
  let level: unknown[] = [root.value];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > MAX_DEPTH) throw root.error(`JSON nested at most ${MAX_DEPTH} levels deep`);
    level = level.flatMap((member) => {
      if (member instanceof DuplicateKey && depth > 1) throw member.error();
      return typeof member === 'object' && member !== null
        ? Object.values(member as Record<string, unknown>)
        : [];
    });
  }
}
