import { Command, Option } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { NodeRoot } from '../../operations/nodes/nodes.js';
import { copiesIn, exitCodesOf, mendsIn } from '../../operations/repair/repair-answer.js';
import type { RepairListener, RepairRequest } from '../../operations/repair/repair.js';
import { count } from '../../report/words.js';
import type { Context, RunnerOptions } from '../context.js';
import { metadataOption, nodeOption, noteEmptyRoots } from '../nodes.js';
import type { CommonOptions } from '../options.js';
import {
  addApplyOptions,
  addCommonOptions,
  addRunnerOptions,
  ignoreFormatOption,
  listOption,
  wholeNumber,
} from '../options.js';
import { noteReading, noteUnseen, streamPlanned } from '../plan-first.js';
import type { QuarantineOptions } from '../quarantine-options.js';
import { addQuarantineOptions, keptWords, requireQuarantineOrYes } from '../quarantine-options.js';

interface Options extends CommonOptions, QuarantineOptions, RunnerOptions {
  readonly node: readonly NodeRoot[];
  readonly metadata: readonly string[];
  readonly segment: readonly string[];
  readonly donor: readonly string[];
  readonly prefer?: string;
  readonly without: readonly string[];
  readonly out?: string;
  readonly maxMend?: number;
  readonly healBits?: boolean;
  readonly fillLost?: boolean;
  readonly splice?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
The nodes whose log roots are given must be stopped. A record that is whole in
any copy or donor is taken from there, byte for byte. A copy of which a record
is whole nowhere stays as it is, and so does one of which two versions differ.

Examples:
  $ malachi repair --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\
      --metadata topics.json                     what would be mended
  $ malachi repair --node … --metadata topics.json --apply
  $ malachi repair --node malachi@n1=/data --segment orders-r0-s4 \\
      --donor /backup/orders-r0-s4
  $ malachi repair --node … --metadata topics.json --out /mnt/spare/data

Exit codes:
  0 every copy is whole, or was mended
  1 a dry run with work left; incomplete, conflicting or unsettled copies
  2 invalid input             3 the system failed
  4 refused: a file is open, the log root is locked, more to mend than
    --max-mend, a copy changed meanwhile`;

export function repairCommand(context: Context): Command {
  const command = addApplyOptions(new Command('repair'), 'change the copies');
  return addRunnerOptions(addCommonOptions(addQuarantineOptions(command)))
    .summary('make damaged copies whole again, from what is whole in any of them')
    .description(
      'Puts the records of each segment together from all its copies and from donors, and mends the copies ' +
        'that are damaged, short or missing. Without --apply it only tells what it would do.',
    )
    .addOption(nodeOption())
    .addOption(metadataOption())
    .addOption(listOption('--segment <name>', 'repair only this segment; repeatable'))
    .addOption(
      listOption(
        '--donor <path>',
        'also take records from there: a log file, a salvaged file, a segment directory, a quarantine entry, a log root; repeatable',
      ),
    )
    .option('--prefer <node|donor>', 'where versions of a record differ, take those of this one')
    .addOption(
      listOption(
        '--without <node>',
        'level and fill though its copy is not at hand: it is lost for good, or among the donors; repeatable',
      ),
    )
    .option('--out <dir>', 'write good copies there, as a log root of their own, and change none')
    .addOption(
      new Option(
        '--max-mend <n>',
        'copies to mend on one node without --yes (default: 20 % of them, and 10)',
      ).argParser(wholeNumber(0)),
    )
    .option(
      '--heal-bits',
      'of a record that is whole nowhere, look for the one flipped bit; such copies are "healed"',
    )
    .option(
      '--splice',
      'put a record together that every copy has damaged, at different bytes; such copies are "spliced"',
    )
    .option(
      '--fill-lost',
      'give up records that are whole nowhere: empty ones take their places, and all behind them stay readable; such copies are "filled"',
    )
    .addOption(ignoreFormatOption())
    .addHelpText('after', EXAMPLES)
    .action(async (options: Options) => {
      const request = toRequest(options);
      const { repairStream } = await import('../../operations/repair/repair.js');
      const listener = listenerFor(context, options);
      const applied = request.apply || request.out !== null;
      await streamPlanned(context, options, {
        list: 'segments',
        applied,
        run: async function* (apply) {
          const end = yield* repairStream(context.disk, { ...request, apply }, listener);
          noteEmptyRoots(context, options.node);
          return end;
        },
        isDue: ({ summary }) => mendsIn(summary) > 0,
        question: ({ summary }) => {
          const copies = count(mendsIn(summary), 'copy', 'copies');
          const filling = summary.filled > 0 ? ', giving up the lost records named above' : '';
          return `Mend ${copies}${filling}, with their nodes stopped (${keptWords(options)})?`;
        },
        page: async (run) => {
          const { RepairPage } = await import('../../report/pages/repair.js');
          return new RepairPage(run);
        },
        isShown: () => true,
        itemCodes: exitCodesOf,
        exitCodes: ({ summary }) => {
          const isDue = !applied && mendsIn(summary) > 0;
          // A run that judged no copy is no run without findings.
          return [isDue || copiesIn(summary) === summary.skipped ? 1 : 0];
        },
      });
    });
}

function toRequest(options: Options): RepairRequest {
  const { node, donor, segment, apply = false, yes = false } = options;
  // What is named may be mended from what the copy itself has: its index, say.
  const isAlone = node.length === 1 && donor.length + segment.length === 0;
  if (node.length === 0 || isAlone) {
    throw new InvalidInputError(
      'repair: expected two or more --node NAME=LOG_ROOT, or one and a --donor to take records from, or one and ' +
        'a --segment',
    );
  }
  if (apply && options.out !== undefined) {
    throw new InvalidInputError(
      '--out: expected no --apply beside it, for it changes none of the copies',
    );
  }
  requireQuarantineOrYes(options);
  return {
    nodes: node,
    metadata: options.metadata,
    segments: segment,
    donors: donor,
    prefer: options.prefer ?? null,
    without: options.without,
    remaking: {
      healBits: options.healBits === true,
      splice: options.splice === true,
      fillLost: options.fillLost === true,
    },
    maxMend: options.maxMend ?? null,
    apply,
    quarantine: options.quarantine === false ? null : options.quarantine,
    out: options.out ?? null,
    yes,
    ignoreFormat: options.ignoreFormat === true,
  };
}

function listenerFor(context: Context, options: Options): RepairListener {
  return {
    onInterrupt: (cleanUp) => context.onInterrupt(cleanUp),
    unseen: (processes) => noteUnseen(context, processes),
    reading: (processes) => noteReading(context, processes),
    progress: context.progress(options),
    runner: context.runner(options),
  };
}
