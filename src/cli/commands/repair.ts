import { InvalidInputError } from '../../errors.js';
import { copiesIn, exitCodesOf, mendsIn } from '../../operations/repair/repair-answer.js';
import { count } from '../../output/words.js';
import { streamedAnswer } from '../answer.js';
import { listenerFor } from '../change-notes.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { noteEmptyRoots } from '../notes.js';
import { QUARANTINE_OPTIONS, applyOptions, keptWords } from '../options/changing.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import {
  flagOption,
  parsedOption,
  textOption,
  listOption,
  type ValuesOf,
} from '../options/kinds.js';
import { METADATA, NODES, TRUST_METADATA } from '../options/nodes.js';
import { wholeNumber, parseOffset } from '../options/parsers.js';
import { planFirst } from '../plan-first.js';

const OPTIONS = {
  ...applyOptions('change the copies'),
  ...QUARANTINE_OPTIONS,
  ...RUNNER_OPTIONS,
  nodes: NODES,
  metadata: METADATA,
  trustMetadata: TRUST_METADATA,
  segments: listOption('--segment <name>', 'repair only this segment', String),
  donors: listOption(
    '--donor <path>',
    'also take records from there: a log file, a salvaged file, a segment directory, a quarantine entry, a log root',
    String,
  ),
  prefer: textOption(
    '--prefer <node|donor>',
    'where versions of a record differ, take those of this one',
  ),
  without: listOption(
    '--without <node>',
    'level and fill though its copy is not at hand: it is lost for good, or among the donors',
    String,
  ),
  shard: parsedOption(
    '--shard <n>',
    'the data shard for missing copies, where their node has no other of the topic',
    parseOffset,
  ),
  out: textOption(
    '--out <dir>',
    'write good copies there, as a log root of their own, and change none',
  ),
  maxMend: parsedOption(
    '--max-mend <n>',
    'copies to mend on one node without --yes (default: 20 % of them, and 10)',
    wholeNumber(0),
  ),
  healBits: flagOption(
    '--heal-bits',
    'of a record that is whole nowhere, look for the one flipped bit; such copies are "healed"',
  ),
  splice: flagOption(
    '--splice',
    'put a record together that every copy has damaged, at different bytes; such copies are "spliced"',
  ),
  fillLost: flagOption(
    '--fill-lost',
    'give up records that are whole nowhere: empty ones take their places, and all behind them stay readable; such copies are "filled"',
  ),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const repairCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'make damaged copies whole again, from what is whole in any of them',
  description:
    'Puts the records of each segment together from all its copies and from donors, and mends the copies ' +
    'that are damaged, short or missing. Without --apply it only tells what it would do.',
  options: OPTIONS,
  notes: [
    'The nodes whose log roots are given must be stopped. A record that is whole in any copy or donor is taken ' +
      'from there, byte for byte. A copy of which a record is whole nowhere stays as it is, and so does one of ' +
      'which two versions differ.',
  ],
  examples: [
    '$ malachi repair --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json                     what would be mended',
    '$ malachi repair --node … --metadata topics.json --apply',
    '$ malachi repair --node malachi@n1=/data --segment orders-r0-s4 \\',
    '    --donor /backup/orders-r0-s4',
    '$ malachi repair --node … --metadata topics.json --out /mnt/spare/data',
  ],
  exitCodes: {
    0: 'every copy is whole, or was mended',
    1: 'a dry run with work left; incomplete, conflicting or unsettled copies; stale metadata',
    2: 'invalid input',
    3: 'the system failed',
    4: 'refused: a file is open, the log root is locked, more to mend than --max-mend, a copy changed meanwhile',
  },
  run: runRepair,
};

async function runRepair(context: Context, options: Options): Promise<void> {
  checkOptions(options);
  const { repairStream } = await import('../../operations/repair/repair.js');
  const { RepairPage } = await import('../../output/repair/repair-page.js');
  const { healBits, splice, fillLost } = options;
  const request = { ...options, remaking: { healBits, splice, fillLost } };
  const listener = listenerFor(context, options);
  const writes = (apply: boolean): boolean => apply || options.out !== null;
  async function* repair(apply: boolean): ReturnType<typeof repairStream> {
    const end = yield* repairStream(context.disk, { ...request, apply }, listener);
    noteEmptyRoots(context, options.nodes);
    return end;
  }
  await planFirst(context, options, {
    writes: writes(options.apply),
    run: (apply) =>
      streamedAnswer(repair(apply), {
        head: { applied: writes(apply) },
        list: 'segments',
        page: (view) => Promise.resolve(new RepairPage({ ...view, applied: writes(apply) })),
        exitCodes: exitCodesOf,
      }),
    changes: ({ summary }) => mendsIn(summary),
    question: (copies, { summary }) => {
      const filling = summary.filled > 0 ? ', giving up the lost records named above' : '';
      return `Mend ${count(copies, 'copy', 'copies')}${filling}, with their nodes stopped (${keptWords(options)})?`;
    },
    // A run that judged no copy is no run without findings.
    exitCodes: ({ summary }) => [copiesIn(summary) === summary.skipped ? 1 : 0],
  });
}

function checkOptions({ nodes, donors, segments, apply, out }: Options): void {
  // What is named may be mended from what the copy itself has: its index, say.
  const isAlone = nodes.length === 1 && donors.length + segments.length === 0;
  if (nodes.length === 0 || isAlone) {
    throw new InvalidInputError(
      'repair: expected two or more --node NAME=LOG_ROOT, or one and a --donor to take records from, or one and ' +
        'a --segment',
    );
  }
  if (apply && out !== null) {
    throw new InvalidInputError(
      '--out: expected no --apply beside it, for it changes none of the copies',
    );
  }
}
