import { Option } from 'commander';

/** An option that knows the type of its value, so that a command's options are declared once. */
export type TypedOption<Value> = Option & { readonly valueType?: Value };

/** Options in the order of the help, by the names under which the command gets their values. */
export type OptionTable = Readonly<Record<string, Option>>;

export type ValuesOf<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends TypedOption<infer Value> ? Value : never;
};

/** True if it is given; one that begins with `--no-`, if it is not. */
export function flagOption(flags: string, description: string): TypedOption<boolean> {
  return new Option(flags, description);
}

export function textOption(flags: string, description: string): TypedOption<string | null> {
  return new Option(flags, description);
}

export function requiredOption(flags: string, description: string): TypedOption<string> {
  return new Option(flags, description).makeOptionMandatory();
}

export function parsedOption<Value>(
  flags: string,
  description: string,
  parse: (text: string) => Value,
): TypedOption<Value | null> {
  return new Option(flags, description).argParser(parse);
}

/** @param defaultText as it would be typed. */
export function defaultOption<Value>(
  flags: string,
  description: string,
  parse: (text: string) => Value,
  defaultText: string,
): TypedOption<Value> {
  return new Option(flags, description).argParser(parse).default(parse(defaultText), defaultText);
}

/** The first choice is the default. */
export function choiceOption<const Choice extends string>(
  flags: string,
  description: string,
  choices: readonly Choice[],
): TypedOption<Choice> {
  return new Option(flags, description).choices(choices).default(choices[0]);
}

/** May be given several times. */
export function listOption<Value>(
  flags: string,
  description: string,
  parse: (text: string) => Value,
): TypedOption<readonly Value[]> {
  return new Option(flags, `${description}; repeatable`)
    .argParser((text, values: readonly Value[]) => [...values, parse(text)])
    .default([], 'none');
}

/** What commander has parsed, by the table's names. A value that is not given, or taken back by `--no-…`, is `null`. */
export function readOptions<Table extends OptionTable>(
  table: Table,
  values: Readonly<Record<string, unknown>>,
): ValuesOf<Table> {
  const entries = Object.entries(table).map(([name, option]) => {
    const value = values[option.attributeName()];
    if (option.isBoolean() || option.negate) return [name, Boolean(value)];
    return [name, value === undefined || value === false ? null : value];
  });
  return Object.fromEntries(entries) as ValuesOf<Table>;
}
