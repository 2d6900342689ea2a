import { Argument } from 'commander';
import { sealWarnings } from '../../control-plane/lost-safeguards.js';
import { InvalidInputError } from '../../errors.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { nearest } from '../../basics/nearest.js';
import { printProblems, printResult, completeResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { RUNNER_OPTIONS } from '../options/common.js';
import { CLUSTER_OPTIONS } from '../options/nodes.js';
import { isRemote } from '../../operations/cluster/cluster.js';
import type { DiagnoseRequest } from '../../operations/diagnose/survey.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { REPORT_WEIGHTS } from '../../operations/report/report-exit.js';
import type { Explanation } from '../../policy/segment/findings/finding.js';
import type { RunView } from '../../output/page.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = { ...CLUSTER_OPTIONS, ...HOST_OPTIONS, ...RUNNER_OPTIONS };
type Options = CommandOptions<typeof OPTIONS>;

export const explainCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'explain a term or the state of a segment',
  description:
    'Explains a term that malachi prints, or lists all terms if none is given. Given a ' +
    'segment name and its targets, --cluster or --node, reports the state of each copy of that segment.',
  argument: new Argument(
    '[term...]',
    'a state, verdict, outcome, error code, JSON key, or a segment name followed by targets',
  ),
  takesTargets: (_, words) => (words[0] && parseSegmentName(words[0]) ? 1 : words.length),
  reachesHosts: true,
  options: OPTIONS,
  readOnly: { outputs: [] },
  examples: [
    '$ malachi explain                    # list all terms',
    '$ malachi explain rot                # meaning, effect and remedy',
    '$ malachi explain orphaned fence',
    '$ malachi explain orders-r0-s4 n{1,2,3}:/var/lib/malachi',
    "$ malachi explain --json | jq '.terms[].term'",
  ],
  exitCodes: {
    0: 'the term was explained, or the segment is healthy',
    1: 'the segment needs attention',
    2: 'unknown term or segment',
    3: 'a copy could not be read',
  },
  run: runExplain,
};

async function runExplain(context: Context, options: Options): Promise<ExitCode> {
  const { operands: words = [] } = context.call;
  const word = words.join(' ');
  if (words.length === 1 && parseSegmentName(word)) return explainSegment(context, options, word);
  const { explainedWords, explanations, findExplanation } =
    await import('../../output/explanations/index.js');
  const { renderExplanation, renderTerms, termsDocument } =
    await import('../../output/pages/explain.js');
  const printTerms = async (terms: readonly Explanation[], render: (view: RunView) => string) => {
    const result = completeResult(
      { terms },
      { terms: 'informs' },
      (_, view) => render(view),
      () => termsDocument(terms),
    );
    return (await printResult(context, options, result)).exitCode;
  };
  if (words.length === 0) {
    const terms = explanations.flatMap((group) => group.terms);
    return printTerms(terms, (view) => renderTerms(explanations, view));
  }
  const term = findExplanation(word);
  if (!term) {
    const guess = nearest(word, explainedWords());
    const hint = guess === null ? 'malachi explain lists the terms' : `did you mean ${guess}?`;
    throw new InvalidInputError(`unknown term '${word}' (${hint})`);
  }
  return printTerms([term], (view) => renderExplanation(term, view));
}

/** @throws InvalidInputError if no node is given, or no node has the segment. */
async function explainSegment(context: Context, options: Options, name: string): Promise<ExitCode> {
  if (options.nodes.length + options.inventories.length === 0) {
    throw new InvalidInputError(
      `${name}: expected a target, --cluster FILE or --node to locate the segment's copies`,
    );
  }
  const { report } = await import('../../operations/report/report.js');
  const inputs = inputsOf(context.call);
  const request = { ...options, inputs, segments: [name], ignoreFormat: false };
  const reportOn = (cluster: DiagnoseRequest) =>
    report(
      context.disk,
      { ...cluster, withRecords: false },
      context.runner(options),
      context.progress(options),
    );
  const result = await (isRemote(options.cluster)
    ? (await import('../remote/diagnose.js')).withHostInventories(context, request, reportOn)
    : reportOn(request));
  const { diagnosis } = result;
  if (diagnosis.summary.segments === 0) {
    throw new InvalidInputError(
      `${name}: expected a segment that exists on one of the given nodes`,
    );
  }
  const { diagnosisDocument } = await import('../../output/diagnosis/diagnosis-document.js');
  const { renderSegmentDetails } = await import('../../output/diagnosis/segment-details.js');
  const { withoutStop } = await import('../../policy/advice/steps/segment-advice.js');
  const story = completeResult(result, REPORT_WEIGHTS, renderSegmentDetails, () =>
    diagnosisDocument(withoutStop(diagnosis, inputs)),
  );
  // Text output has these warnings in its result.
  if (options.json) sealWarnings(diagnosis).forEach(context.output.warn);
  const { exitCode } = await printResult(context, options, story);
  printProblems(context, diagnosis.errors);
  return exitCode;
}
