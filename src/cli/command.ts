import { Command, type Argument } from 'commander';
import { addClusterOption } from './cluster.js';
import type { Context } from './context.js';
import { guideText, type Guide } from './guide.js';
import { readOptions, type OptionTable, type ValuesOf } from './options/kinds.js';

/** Defines a command. Its parser, help, completions and man page are generated from this. */
export interface CommandSpec<Table extends OptionTable = OptionTable> extends Guide {
  readonly summary: string;
  readonly description: string;
  readonly argument?: Argument;
  readonly options: Table;
  /** @param operand the positional argument; an array if the argument is variadic. */
  run(
    context: Context,
    options: ValuesOf<Table>,
    operand: unknown,
    program: Command,
  ): Promise<void>;
}

export class MalachiCommand extends Command {
  readonly guide: Guide;

  constructor(name: string, spec: CommandSpec, context: Context, program: Command) {
    super(name);
    this.guide = spec;
    this.summary(spec.summary).description(spec.description);
    if (spec.argument) this.addArgument(spec.argument);
    for (const option of Object.values(spec.options)) this.addOption(option);
    addClusterOption(this);
    this.addHelpText('after', () => guideText(spec, this.createHelp()));
    this.action((operand: unknown) =>
      spec.run(context, readOptions(spec.options, this.opts()), operand, program),
    );
  }
}
