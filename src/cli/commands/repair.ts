import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import type { DonorArchives } from '../../engine/donors/donor-archives.js';
import { InvalidInputError } from '../../errors.js';
import { countRepaired } from '../../operations/repair/repair-result.js';
import { count } from '../../output/words.js';
import { streamedResult } from '../print-result.js';
import { listenerFor } from '../change-warnings.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { warnOfEmptyLogDirs } from '../warnings.js';
import { QUARANTINE_OPTIONS, applyOptions, describeBackup } from '../options/changing.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { flagOption, parsedOption, textOption, listOption } from '../options/kinds.js';
import { METADATA, RA_DIRS, NODES, TRUST_METADATA } from '../options/nodes.js';
import { integerParser, parseOffset } from '../options/parsers.js';
import { confirmAndRun } from '../confirm-and-run.js';
import { startRun } from '../quarantine/start-run.js';
import type { Preview } from '../../engine/commit/preview.js';
import { REPAIR_WEIGHTS, repairedSegmentWeights } from '../../operations/repair/repair-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...applyOptions('change the copies'),
  ...QUARANTINE_OPTIONS,
  nodes: NODES,
  metadata: METADATA,
  raDirs: RA_DIRS,
  trustMetadata: TRUST_METADATA,
  segments: listOption('--segment <name>', 'repair only this segment', String),
  donors: listOption(
    '--donor <path>',
    'extra source of records: a log file, salvaged file, quarantine entry, or a backup with ' +
      'segment directories at any depth (directory, .tar, .tar.gz or .tar.zst); QUARANTINE:RUN ' +
      'puts back what the undo of that run removed, and selects its segments',
    String,
  ),
  prefer: textOption(
    '--prefer <node|donor>',
    'if replicas diverge, use the records of this node or donor',
  ),
  without: listOption(
    '--without <node>',
    "resync and insert placeholders without this node's replica (permanently lost, or given " +
      'as a donor). Records beyond a seal are then removed even if they were acknowledged',
    String,
  ),
  shard: parsedOption(
    '--shard <n>',
    'data shard in which to create a missing copy if its node has no other segment of the topic',
    parseOffset,
  ),
  out: textOption(
    '--out <dir>',
    'write repaired copies to a new log directory and leave the originals unchanged',
  ),
  maxMend: parsedOption(
    '--max-mend <n>',
    "maximum copies to repair per node without --yes (default: 20% of the node's segments, at " +
      'least 10; 0 if its log directory is empty)',
    integerParser(0),
  ),
  healBits: flagOption(
    '--heal-bits',
    'try to correct a single flipped bit in records or batches that are corrupt on every ' +
      'replica (outcome: "healed")',
  ),
  splice: flagOption(
    '--splice',
    'reconstruct records or batches that are corrupt at different bytes on each replica ' +
      '(outcome: "spliced")',
  ),
  fillLost: flagOption(
    '--fill-lost',
    'DATA LOSS: replace unrecoverable records with empty placeholders so that later records ' +
      'are readable, and pad active segments up to the committed offsets (outcome: "filled")',
  ),
  discardUnproven: listOption(
    '--discard-unproven <segment>',
    'DATA LOSS: drop the intact records that nothing proves to belong to this segment: a tail that may have expired, or else those after corruption',
    String,
  ),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const repairCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'rebuild corrupt copies from other replicas',
  description:
    'Repairs corrupt, short or missing copies using the intact records of all replicas and ' +
    'donors. This is a dry run unless --apply or --out is given.',
  takesTargets: true,
  options: OPTIONS,
  notes: [
    'Stop the nodes whose copies will change. Intact records are copied byte for byte. Copies with ' +
      'unrecoverable or conflicting records are skipped. Replaced data is backed up to the ' +
      'quarantine; use malachi restore to undo.',
  ],
  examples: [
    '$ malachi repair --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json    # dry run',
    '$ malachi repair --node … --metadata topics.json --apply',
    '$ malachi repair --node malachi@n1=/data --segment orders-r0-s4 \\',
    '    --donor /backup/orders-r0-s4',
    '$ malachi repair --node … --metadata topics.json --donor backup.tar.gz',
    '$ malachi repair --node … --metadata topics.json --out /mnt/spare/data',
  ],
  exitCodes: {
    0: 'every copy is intact or was repaired',
    1:
      'a dry run found copies to repair; copies are incomplete, conflicting or unsettled; ' +
      'a stray or moved file may have records; or the metadata is stale',
    2: 'invalid input',
    3: 'I/O or system error',
    4:
      'refused: a file is open, the log directory is locked, --max-mend was exceeded, or a copy ' +
      'changed during the run',
  },
  run: runRepair,
};

async function runRepair(context: Context, options: Options): Promise<ExitCode> {
  checkOptions(options);
  const { DonorArchives } = await import('../../engine/donors/donor-archives.js');
  // The preview and the confirmed run share one pass over each archive.
  const archives = new DonorArchives(context.disk, context.onInterrupt);
  try {
    return await repairWith(context, options, archives);
  } finally {
    archives.close();
  }
}

async function repairWith(
  context: Context,
  options: Options,
  archives: DonorArchives,
): Promise<ExitCode> {
  const { repairStream } = await import('../../operations/repair/repair.js');
  const { RepairPage } = await import('../../output/repair/repair-page.js');
  const { healBits, splice, fillLost } = options;
  const currentRun = startRun(context, options.cluster, options);
  const request = {
    nodes: options.nodes,
    metadata: options.metadata,
    replays: options.replays,
    warn: options.warn,
    segments: options.segments,
    trustMetadata: options.trustMetadata,
    donors: options.donors,
    prefer: options.prefer,
    without: options.without,
    shard: options.shard,
    discardUnproven: options.discardUnproven,
    maxMend: options.maxMend,
    quarantine: options.quarantine,
    out: options.out,
    yes: options.yes,
    assumeStopped: options.assumeStopped,
    ignoreFormat: options.ignoreFormat,
    run: currentRun,
    reconstruction: { healBits, splice, fillLost },
    isMetadataImplicit: options.cluster.metadataSource === 'volumes',
  };
  const listener = listenerFor(context, options);
  const note = (text: string): void => context.output.note(text);
  const writes = (apply: boolean): boolean => apply || options.out !== null;
  async function* repair(apply: boolean, preview?: Preview): ReturnType<typeof repairStream> {
    const end = yield* repairStream(
      context.disk,
      { ...request, apply, preview },
      { ...listener, archives, note },
    );
    warnOfEmptyLogDirs(context, options.cluster);
    return end;
  }
  const { exitCode } = await confirmAndRun(context, options, {
    currentRun,
    writes: writes(options.apply),
    run: (apply, preview) =>
      streamedResult(repair(apply, preview), {
        head: { applied: writes(apply) },
        list: 'segments',
        page: (view) => Promise.resolve(new RepairPage({ ...view, applied: writes(apply) })),
        weights: { item: repairedSegmentWeights(writes(apply)), end: REPAIR_WEIGHTS },
      }),
    changes: ({ summary }) => countRepaired(summary),
    question: (copies, { summary }) => {
      const loss =
        summary.filled > 0
          ? 'DATA LOSS: placeholders will replace the unrecoverable records listed above. '
          : '';
      return `${ONLY_STOPPED_NODES}\n${loss}Repair ${count(copies, 'copy', 'copies')} (${describeBackup(options)})?`;
    },
  });
  return exitCode;
}

function checkOptions({ nodes, donors, segments, apply, out }: Options): void {
  // One node is enough with --segment: some repairs, such as rebuilding an index, need no replica.
  const isAlone = nodes.length === 1 && donors.length + segments.length === 0;
  if (nodes.length === 0 || isAlone) {
    throw new InvalidInputError(
      'repair: expected two or more --node NAME=LOG_DIR, or one --node with --donor or --segment',
    );
  }
  if (apply && out !== null) {
    throw new InvalidInputError(
      '--out: cannot be combined with --apply, because --out leaves the original copies unchanged',
    );
  }
}
