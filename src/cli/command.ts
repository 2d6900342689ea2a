import { Argument, Help, Option, type Command } from 'commander';
import { addClusterOption, type ClusterCommand } from './cluster-file.js';
import type { Cluster } from '../operations/cluster/cluster.js';
import { highest, type ExitCode } from '../basics/weights.js';
import type { Context } from './context.js';
import { guideText, type Guide } from './guide.js';
import {
  GROUPS,
  inHelpOrder,
  readOptions,
  type OptionTable,
  type ValuesOf,
} from './options/kinds.js';
import { boundHeap } from './heap.js';
import { resolveInputs } from './resolve-inputs.js';
import { UsageCommand } from './usage-command.js';
import type { PlanContents } from '../policy/advice/plan/plan.js';

/** What a command receives: the values of its options, and the cluster that they name. */
export type CommandOptions<Table> = ValuesOf<Table> & {
  readonly cluster: Cluster;
  readonly replays: Cluster['replays'];
  readonly warn: (text: string) => void;
};

/** Defines a command. Its parser, help, completions and man page are generated from this. */
export interface CommandSpec<Table extends OptionTable = OptionTable> extends Guide {
  readonly summary: string;
  readonly description: string;
  /** The choices for a required first argument, which precedes `argument`. */
  readonly subcommands?: readonly string[];
  readonly argument?: Argument;
  readonly options: Table;
  /** The command supports the `hosts` of a cluster file. Other commands reject remote nodes. */
  readonly reachesHosts?: boolean;
  /**
   * The command accepts targets after its argument. With a variadic argument, a function says how many
   * operands precede the targets.
   */
  readonly takesTargets?: true | ((context: Context, operands: readonly string[]) => number);
  /** The command reads only Raft state and needs no node names, so it receives its targets unresolved. */
  readonly readsOnlyRaft?: true;
  /** The first operand is a plan, whose nodes the targets supply. */
  readonly takesPlan?: true;
  /** The command takes paths, which replace the nodes of a cluster file. */
  readonly takesPaths?: true;
  /**
   * The command changes no file, except for the paths given to the options in `outputs`. `check` runs
   * such a command among the fixtures, and any other command in a temporary copy.
   */
  readonly readOnly?: { readonly outputs: readonly Option[] };
  /**
   * @param operand the first positional argument; an array if the argument is variadic.
   * @returns the exit code that the weights of the result give. A failure to produce a result is thrown.
   */
  run(
    context: Context,
    options: CommandOptions<Table>,
    operand: unknown,
    program: Command,
  ): Promise<ExitCode>;
}

const LOCAL_TARGET =
  'a volume (with log/ and ra/, or malachi_log/ and malachi_ra/), a log directory, or a directory with one of these per node';

/** Omits the default of a repeatable option, which is always the empty list. */
function describeOption(option: Option): string {
  return Array.isArray(option.defaultValue)
    ? option.description
    : new Help().optionDescription(option);
}

export class MalachiCommand extends UsageCommand implements ClusterCommand {
  readonly guide: Guide;
  readonly reachesHosts: boolean;
  readonly readsOnlyRaft: boolean;
  readonly takesPaths: boolean;
  readonly takesPlan: boolean;
  readonly readOnly: CommandSpec['readOnly'];
  readonly targets: () => string[];
  readonly hasPaths: () => boolean;
  readonly plan: () => Promise<PlanContents | undefined>;
  /** `null` until the command has run. */
  exitCode: ExitCode | null = null;

  constructor(name: string, spec: CommandSpec, context: Context, program: Command) {
    super(name);
    this.guide = spec;
    this.reachesHosts = spec.reachesHosts === true;
    this.readsOnlyRaft = spec.readsOnlyRaft === true;
    this.takesPaths = spec.takesPaths === true;
    this.takesPlan = spec.takesPlan === true;
    this.readOnly = spec.readOnly;
    this.configureHelp({ optionDescription: describeOption });
    this.summary(spec.summary).description(spec.description);
    if (spec.subcommands)
      this.addArgument(
        new Argument('<action>', spec.subcommands.join(' or ')).choices(spec.subcommands),
      );
    if (spec.argument) this.addArgument(spec.argument);
    const { takesTargets } = spec;
    if (takesTargets === true)
      this.addArgument(
        new Argument(
          '[target...]',
          this.reachesHosts ? `${LOCAL_TARGET}; or [USER@]HOST:PATH` : LOCAL_TARGET,
        ),
      );
    this.targets = () =>
      takesTargets === undefined
        ? []
        : this.args.slice(
            takesTargets === true
              ? this.registeredArguments.length - 1
              : takesTargets(context, this.args),
          );
    this.hasPaths = () =>
      spec.takesPaths === true && this.args.length >= this.registeredArguments.length;
    this.plan = async () => {
      if (!spec.takesPlan) return undefined;
      const { readPlanFile } = await import('../operations/plan/plan-file.js');
      return readPlanFile(context.disk, String(this.args[0]));
    };
    for (const option of inHelpOrder(spec.options)) this.addOption(option);
    addClusterOption(this);
    this.addHelpOption(new Option('-h, --help', 'print help').helpGroup(GROUPS.output));
    this.addHelpText('after', () => guideText(spec, this.createHelp()));
    this.action(async (operand: unknown) => {
      boundHeap();
      const { cluster, values, exitCode } = await resolveInputs(context, this);
      const options = {
        ...readOptions(spec.options, values),
        cluster,
        replays: cluster.replays,
        warn: context.output.warn,
      };
      this.exitCode = highest(exitCode, await spec.run(context, options, operand, program));
    });
  }
}
