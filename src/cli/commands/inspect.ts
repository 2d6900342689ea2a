import { Command } from 'commander';
import type { InspectionEnd } from '../../operations/inspect/inspect.js';
import type { FileReport } from '../../operations/reading/inspect-file.js';
import type { Page } from '../../report/answer-writer.js';
import { tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import type { CommonOptions, ReleaseOptions } from '../options.js';
import {
  addCommonOptions,
  addRunnerOptions,
  ignoreFormatOption,
  onlyFindingsOption,
  preallocOption,
  releaseOption,
} from '../options.js';

interface Options extends ReleaseOptions, CommonOptions, RunnerOptions {
  readonly preallocBytes: number;
  readonly map?: boolean;
  readonly hex?: boolean;
  readonly onlyFindings?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
A lone file may have any name that ends in .log: where the name does not tell
the first offset, the first record does.

Examples:
  $ malachi inspect /var/lib/malachi/data                  every copy below a log root
  $ malachi inspect data/events-r0-s3 --map --hex          one copy, with pictures
  $ malachi inspect data/*/00000000000000000000.log --json | jq .summary

Exit codes:
  0 all clean or blank   1 torn, rot, a bad or stale index, wrong offsets, gaps
  2 invalid input        3 a file could not be read
  4 an unknown log root format`;

export function inspectCommand(context: Context): Command {
  const command = new Command('inspect')
    .summary('tell what segment files hold and what a node would do to them')
    .description(
      'Reads segment files as a node does on recovery, and shows beside its verdict what the bytes ' +
        'still hold. Nothing is changed.',
    )
    .argument('<path...>', 'a .log file, a segment directory or a log root')
    .addOption(preallocOption())
    .addOption(releaseOption())
    .option('--map', 'draw each file on one line: good, damaged, recoverable, blank')
    .option('--hex', 'show the bytes around each damage')
    .addOption(onlyFindingsOption())
    .addOption(ignoreFormatOption());
  return addRunnerOptions(addCommonOptions(command))
    .addHelpText('after', EXAMPLES)
    .action(async (paths: string[], options: Options) => {
      const { inspectStream, hasFinding } = await import('../../operations/inspect/inspect.js');
      const { writeWhileRead } = await import('../../report/answer-writer.js');
      const { disk, output } = context;
      const page = await pageFor(context, options);
      const answer = inspectStream(
        disk,
        paths,
        { ...options, rules: options.release },
        context.runner(options),
      );
      const end = await writeWhileRead(output, answer, page, (file) => {
        const isFinding = hasFinding(file);
        if (isFinding) context.raise(1);
        return isFinding || options.onlyFindings !== true;
      });
      if (end && end.gaps.length > 0) context.raise(1);
      tellProblems(context, end?.errors ?? []);
    });
}

async function pageFor(
  context: Context,
  options: Options,
): Promise<Page<FileReport, InspectionEnd>> {
  if (options.json) {
    const { JsonPage } = await import('../../report/json.js');
    return new JsonPage('inspect', {}, 'files');
  }
  const { InspectionPage } = await import('../../report/pages/inspect.js');
  return new InspectionPage(await context.style(options), await context.rescues());
}
