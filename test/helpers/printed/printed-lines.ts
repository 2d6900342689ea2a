/* Finds the command lines in the output of a call. */
import { stripVTControlCharacters } from 'node:util';
import { shellWord } from '../../../src/basics/safe-text.js';

export interface CallOutput {
  readonly stdout: string;
  readonly stderr: string;
}

/** The start of a shell line that can contain a `malachi` command. */
const PROGRAM = /^(?:malachi|ssh|sudo|mv|mkdir|cp|rm) /;
/** The number of a step, or the bullet of a list item. */
const LABEL = /^ *(?:\d+\. +|- )?/;

/** Returns the distinct shell lines, in the order of the output. */
export function printedLines({ stdout, stderr }: CallOutput): string[] {
  const lines = [stdout, stderr].flatMap((text) => {
    if (!text.includes('malachi')) return [];
    const document = documentIn(text);
    return document ? linesInJson(document) : linesInText(stripVTControlCharacters(text));
  });
  return [...new Set(lines)];
}

function documentIn(text: string): object | null {
  if (!text.startsWith('{')) return null;
  try {
    return JSON.parse(text) as object;
  } catch {
    return null;
  }
}

/** `undo` is an argument vector. `command` also names Raft commands, and the past command of a run. */
function linesInJson(value: unknown, key = ''): string[] {
  if (typeof value === 'string')
    return ['command', 'commands'].includes(key) && value.includes(' ') ? [value] : [];
  if (typeof value !== 'object' || value === null || key === 'runs') return [];
  if (!Array.isArray(value))
    return Object.entries(value).flatMap(([name, member]) => linesInJson(member, name));
  if (key === 'undo' && value.length > 0) return [(value as string[]).map(shellWord).join(' ')];
  return value.flatMap((item) => linesInJson(item, key));
}

/**
 * A command is indented below its purpose, or follows a colon. A wrapped sentence can also have a line that starts
 * with `malachi`, but that line is aligned with the text above it. `Command:` labels the past command of a run.
 */
function linesInText(text: string): string[] {
  const commands: string[] = [];
  let proseColumn = 0;
  for (const line of text.split('\n')) {
    const column = line.search(/\S|$/);
    const afterColon = /^ *(?!Command:)[A-Z][\w ]*: +(malachi .*)$/.exec(line)?.[1];
    if (column > proseColumn && PROGRAM.test(line.slice(column))) commands.push(line.slice(column));
    else if (afterColon !== undefined) commands.push(afterColon);
    else proseColumn = line.length - line.replace(LABEL, '').length;
  }
  return commands;
}
