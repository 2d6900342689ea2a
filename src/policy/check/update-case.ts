import { stringify } from 'lossless-json';
import { itemAt } from '../../basics/lists.js';
import { isObject } from '../../json/json-node.js';
import { childPointer, missingFrom, type Difference } from './json-containment.js';
import { firstExpectation, portableParts } from './portable-output.js';

interface Run {
  /** A new case expects no exit code. */
  readonly exit: { readonly expected: number | undefined; readonly found: number | null };
  readonly differences: readonly Difference[];
}

/** Success, findings and a refusal. Other codes mean that the command did not do its work. */
const ADOPTED_EXIT_CODES: readonly (number | null)[] = [0, 1, 4];

export function isMatch({ exit, differences }: Run): boolean {
  return exit.found === exit.expected && differences.length === 0;
}

/**
 * Proposes values for the empty objects of an expectation, which assert nothing. An empty object in
 * a list stays empty, because it asserts the length of the list.
 */
export function unrecordedValues(pattern: unknown, output: unknown, pointer = ''): Difference[] {
  if (!isObject(pattern) || !isObject(output)) return [];
  if (!isEmptyObject(pattern))
    return Object.entries(pattern).flatMap(([key, part]) =>
      unrecordedValues(part, output[key], childPointer(pointer, key)),
    );
  const found = pointer === '' ? firstExpectation(output) : portableParts(output);
  return isEmptyObject(found) ? [] : [{ pointer, expected: pattern, found }];
}

export function isEmptyObject(value: unknown): boolean {
  return isObject(value) && Object.keys(value).length === 0;
}

/** Why a run cannot become the expectation of its case; `null` if it can. */
export function updateObstacle({ exit, differences }: Run): string | null {
  if (exit.found !== exit.expected && !ADOPTED_EXIT_CODES.includes(exit.found))
    return 'only the exit codes 0, 1 and 4 are adopted';
  if (differences.some(({ pointer, found }) => pointer === '' && !isObject(found)))
    return 'the output is not a JSON object';
  const [missing] = differences.flatMap(({ pointer, expected, found }) =>
    missingFrom(withKeysOf(expected, found), found, pointer),
  );
  return missing ? `the output has no ${missing.pointer}` : null;
}

/** Explains why an updated case failed its second run. */
export function instability({ differences: [first] }: Run): string {
  if (!first) return 'the exit code changes between runs';
  return `${first.pointer} changes between runs: list only stable keys in "json"`;
}

const INDENT = '  ';
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s"{}[\],:]+/g;

/**
 * Replaces the values that differ in the text of a case file, and adds those of a new case. All
 * other text is preserved.
 */
export function updatedCaseText(text: string, { exit, differences }: Run): string {
  const values = new Map([['/exit', String(exit.found)]]);
  for (const { pointer, expected, found } of differences) {
    const valueText = isEmptyObject(expected)
      ? stringify(found, null, INDENT)?.replaceAll(
          '\n',
          `\n${INDENT.repeat(pointer.split('/').length)}`,
        )
      : stringify(withKeysOf(expected, found));
    values.set(`/json${pointer}`, String(valueText));
  }
  const { replaced, present } = replaceValues(text, values);
  const members = [...values]
    .filter(([pointer]) => !present.has(pointer))
    .map(([pointer, valueText]) => `"${pointer.slice(1)}": ${valueText}`);
  return members.length === 0 ? replaced : withMembers(replaced, members);
}

/** Appends members to the root object, each on its own line. */
function withMembers(text: string, members: readonly string[]): string {
  const existing = text.trim().slice(1, -1).trim();
  return `{\n${[existing, ...members].map((member) => INDENT + member).join(',\n')}\n}\n`;
}

/**
 * @param values JSON texts by pointer.
 * @returns the new text, and the pointers that it has.
 */
function replaceValues(text: string, values: ReadonlyMap<string, string>) {
  const present = new Set<string>();
  const tokens = [...text.matchAll(TOKEN)];
  let next = 0;
  let result = '';
  let copied = 0;
  const visit = (pointer: string): void => {
    const { 0: first, index: start } = itemAt(tokens, next++);
    if (first === '{' || first === '[') {
      for (let at = 0; !/^[}\]]/.test(itemAt(tokens, next)[0]); at++) {
        const key = String(first === '{' ? JSON.parse(itemAt(tokens, next++)[0]) : at);
        visit(childPointer(pointer, key));
      }
      next++;
    }
    if (!values.has(pointer)) return;
    present.add(pointer);
    result += `${text.slice(copied, start)}${values.get(pointer)}`;
    const last = itemAt(tokens, next - 1);
    copied = last.index + last[0].length;
  };
  visit('');
  return { replaced: result + text.slice(copied), present };
}

/**
 * Reduces a value to the keys of a pattern. A key that the value lacks keeps its expectation, so
 * that no assertion disappears. Additional elements follow the pattern's last one. Where the pattern
 * has no keys to follow, the value keeps its portable parts.
 */
function withKeysOf(pattern: unknown, value: unknown): unknown {
  if (Array.isArray(pattern) && Array.isArray(value))
    return value.map((element, at) =>
      withKeysOf(pattern[Math.min(at, pattern.length - 1)], element),
    );
  if (value === undefined) return pattern;
  if (!isObject(pattern) || !isObject(value)) return portableParts(value);
  return Object.fromEntries(
    Object.entries(pattern).map(([key, part]) => [
      key,
      withKeysOf(part, Object.hasOwn(value, key) ? value[key] : undefined),
    ]),
  );
}
