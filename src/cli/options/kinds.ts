import { Option } from 'commander';

/** An option that carries its value type, so that a command's option types can be inferred. */
export type TypedOption<Value> = Option & { readonly valueType?: Value };

/** Options, keyed by the property name under which the command receives them. */
export type OptionTable = Readonly<Record<string, Option>>;

export type ValuesOf<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends TypedOption<infer Value> ? Value : never;
};

/** A boolean option: true if given or, for a `--no-` flag, true if absent. */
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

/** @param defaultText the default in command-line syntax, such as `50MiB`. */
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

/** A repeatable option. */
export function listOption<Value>(
  flags: string,
  description: string,
  parse: (text: string) => Value,
): TypedOption<readonly Value[]> {
  return new Option(flags, `${description}; repeatable`)
    .argParser((text, values: readonly Value[]) => [...values, parse(text)])
    .default([]);
}

/** Headings of the options that commands share, in help order. A command's own options come first. */
export const GROUPS = {
  input: 'Input:',
  batch: 'Batch:',
  changes: 'Changes:',
  hosts: 'Remote hosts:',
  output: 'Output:',
};

export function inHelpOrder(table: OptionTable): Option[] {
  const rank = ({ helpGroupHeading }: Option): number =>
    Object.values(GROUPS).findIndex((heading) => heading === helpGroupHeading);
  return Object.values(table).sort((one, other) => rank(one) - rank(other));
}

/** Lists options under a heading in the help, or under none. Returns copies, because commands share options. */
export function optionGroup<Table extends OptionTable>(
  helpGroupHeading: string | undefined,
  table: Table,
): Table {
  const entries = Object.entries(table).map(([name, option]) => [
    name,
    Object.assign(new Option(option.flags), option, { helpGroupHeading }),
  ]);
  return Object.fromEntries(entries) as Table;
}

/** Lists shared options among a command's own, so that the first screen of its help shows them. */
export function mainOptions<Table extends OptionTable>(table: Table): Table {
  return optionGroup(undefined, table);
}

/** Maps commander's values to the table's keys. Absent or negated value options become `null`. */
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
