import { isAbsolute, normalize, sep } from 'node:path';
import { documentText } from '../../control-plane/document-text.js';
import { parseJson, type JsonNode } from '../../control-plane/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { numberIn, onlyKeys, optional } from '../../engine/runtime/json-fields.js';

/** A parsed `case.json`. */
export interface CheckCase {
  /** The command line, run in the case's directory. */
  readonly args: readonly string[];
  readonly exit: number;
  /** A subset that the JSON output must contain; `undefined` skips the comparison. */
  readonly json: unknown;
  /** Paths, relative to the case directory, to copy into the temporary working directory. */
  readonly copy: readonly string[];
  /** Run in a temporary copy of the case, because the command may modify files. */
  readonly inCopy: boolean;
}

const CASE_FILE_LIMIT_BYTES = 64 * 1024 * 1024;
const KEYS = ['description', 'args', 'exit', 'json', 'copy'];

/** Commands that are read-only with any options. */
const READING_COMMANDS = new Set([
  ...['inspect', 'compare', 'dump', 'inventory', 'plan-overrun'],
  ...['explain', 'completion', 'help', '--help', '--version'],
]);

/**
 * @throws InvalidInputError with the JSON pointer of the invalid value.
 * @throws StorageError if the file cannot be read.
 */
export function readCase(disk: Disk, path: string): CheckCase {
  const text = documentText(path, readSmallFile(disk, path, CASE_FILE_LIMIT_BYTES));
  const node = parseJson(path, text);
  if (isDeep(node.value)) throw node.error(`JSON nested at most ${MAX_DEPTH} levels deep`);
  onlyKeys(node, KEYS);
  optional(node, 'description', (field) => field.text('a string'), null);
  const args = readStrings(node.field('args'), 'an array of arguments, the command first');
  const [command] = args;
  if (command === undefined) throw node.field('args').error('a command');
  for (const element of node.field('args').elements('an array')) {
    if (String(element.value).includes('\0')) throw element.error('a string without NUL');
  }
  const copy = optional(node, 'copy', (field) => readStrings(field, 'an array of paths'), []);
  const inCopy = copy.length > 0 || !READING_COMMANDS.has(command);
  if (inCopy) rejectEscapingPaths(node.field('args'));
  return {
    args,
    exit: numberIn(node.field('exit'), 0, 255),
    json: node.field('json').value,
    copy,
    inCopy,
  };
}

function readStrings(node: JsonNode, expectation: string): string[] {
  return [...node.elements(expectation)].map((element) => {
    if (typeof element.value !== 'string') throw element.error('a string');
    return element.value;
  });
}

/** Rejects paths that would let a command write outside the temporary copy. */
function rejectEscapingPaths(args: JsonNode): void {
  for (const element of args.elements('an array')) {
    for (const part of String(element.value).split('=')) {
      if (isAbsolute(part) || normalize(part).split(sep).includes('..')) {
        throw element.error('a path inside the case directory (use "copy" to add other files)');
      }
    }
  }
}

/** Deeper than any command's output, but shallow enough for safe recursion. */
const MAX_DEPTH = 500;

function isDeep(value: unknown): boolean {
  let level: unknown[] = [value];
  for (let levels = 0; level.length > 0; levels++) {
    if (levels > MAX_DEPTH) return true;
    level = level.flatMap((member) =>
      typeof member === 'object' && member !== null
        ? Object.values(member as Record<string, unknown>)
        : [],
    );
  }
  return false;
}
