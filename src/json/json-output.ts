import { quoted } from '../basics/safe-text.js';

/** Renders a `--json` document, with snake_case keys and exact 64-bit integers. */
export function renderJson(command: string, result: object): string {
  return `${jsonText({ schema: schemaOf(command), ...result }, '')}\n`;
}

/** Like `renderJson`, but yields chunks. Use for results with long lists at any depth. */
export function* jsonChunks(command: string, result: object): Generator<string> {
  yield* chunksOf({ schema: schemaOf(command), ...result }, '');
  yield '\n';
}

function* chunksOf(value: unknown, indent: string): Generator<string> {
  const isList = Array.isArray(value);
  const isSplit =
    value instanceof Object && Object.values(value).some((part) => isList || Array.isArray(part));
  if (!isSplit) {
    yield jsonText(value, indent);
    return;
  }
  let prefix = isList ? '[' : '{';
  for (const [key, part] of isList ? value.entries() : fieldsOf(value)) {
    yield `${prefix}\n${indent}${STEP}${isList ? '' : `${key}: `}`;
    yield* chunksOf(part, indent + STEP);
    prefix = ',';
  }
  yield `\n${indent}${isList ? ']' : '}'}`;
}

/**
 * Streams a `--json` document whose main list is produced one item at a time.
 *
 * @param command selects the schema, `malachi.<command>/1`.
 */
export class JsonPage<Item extends object, Rest extends object> {
  #prefix: string;

  /**
   * @param head the fields that precede the list.
   * @param list the list's key.
   */
  constructor(command: string, head: object, list: string) {
    const text = jsonText({ schema: schemaOf(command), ...head }, '');
    this.#prefix = `${text.slice(0, -'\n}'.length)},\n${STEP}${outputKey(list)}: [`;
  }

  item(item: Item): string {
    const prefix = this.#prefix;
    this.#prefix = ',';
    return `${prefix}\n${STEP}${STEP}${jsonText(item, STEP + STEP)}`;
  }

  end(rest: Rest): string {
    const close = this.#prefix === ',' ? `\n${STEP}]` : `${this.#prefix}]`;
    return `${close},${jsonText(rest, '').slice('{'.length)}\n`;
  }
}

/** Renders compact single-line JSON, with the same key and integer handling as `renderJson`. */
export function jsonLine(value: unknown): string {
  if (typeof value !== 'object' || value === null) return scalarText(value);
  if (Array.isArray(value)) return `[${value.map(jsonLine).join(',')}]`;
  const fields = fieldsOf(value).map(([key, part]) => `${key}:${jsonLine(part)}`);
  return `{${fields.join(',')}}`;
}

const STEP = '  ';

export function schemaOf(command: string): string {
  return `malachi.${command}/1`;
}

/**
 * Renders indented JSON. `Map` keys are data, such as node names, and keep their spelling.
 *
 * @param indent the prefix of every line after the first.
 */
function jsonText(value: unknown, indent: string): string {
  if (typeof value !== 'object' || value === null) return scalarText(value);
  const within = indent + STEP;
  if (Array.isArray(value)) {
    return lines(
      '[]',
      value.map((item) => jsonText(item, within)),
      indent,
    );
  }
  const fields = fieldsOf(value).map(([key, part]) => `${key}: ${jsonText(part, within)}`);
  return lines('{}', fields, indent);
}

function scalarText(value: unknown): string {
  if (typeof value === 'string') return quoted(value);
  return typeof value === 'bigint' ? value.toString() : JSON.stringify(value ?? null);
}

/** Returns the defined fields as pairs of quoted output key and value. */
function fieldsOf(value: object): [string, unknown][] {
  const isMap = value instanceof Map;
  const fields: [string, unknown][] = [];
  for (const key of isMap ? (value as Map<string, unknown>).keys() : Object.keys(value)) {
    const part: unknown = isMap ? value.get(key) : (value as Record<string, unknown>)[key];
    if (part !== undefined) fields.push([isMap ? quoted(key) : outputKey(key), part]);
  }
  return fields;
}

function lines([open, close]: string, items: readonly string[], indent: string): string {
  if (items.length === 0) return `${open}${close}`;
  const separator = `\n${indent}${STEP}`;
  return `${open}${separator}${items.join(`,${separator}`)}\n${indent}${close}`;
}

const outputKeys = new Map<string, string>();

/** Converts a property name to a quoted snake_case key. */
function outputKey(name: string): string {
  let key = outputKeys.get(name);
  if (key === undefined) {
    key = quoted(name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
    outputKeys.set(name, key);
  }
  return key;
}
