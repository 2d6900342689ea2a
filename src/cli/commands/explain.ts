import { Command } from 'commander';
import { parseSegmentName } from '../../format/layout/names.js';
import { inputsOf } from '../../report/command-line.js';
import { tellAnswer, tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import type { ClusterOptions } from '../named-roots.js';
import { inventoryOption, metadataOption, nodeOption } from '../nodes.js';
import type { CommonOptions } from '../options.js';
import { addCommonOptions, addRunnerOptions } from '../options.js';

const EXAMPLES = `
Examples:
  $ malachi explain                    every term, in one line each
  $ malachi explain rot                what it is, what a node does, what to do
  $ malachi explain orphaned fence
  $ malachi explain orders-r0-s4 --cluster cluster.json     a segment on all nodes
  $ malachi explain --json | jq '.terms[].term'

Exit codes:
  0 explained; a segment is healthy   1 something is to be done for a segment
  2 an unknown term or segment        3 a copy could not be read`;

interface Options extends CommonOptions, RunnerOptions, ClusterOptions {}

export function explainCommand(context: Context): Command {
  return addRunnerOptions(addCommonOptions(new Command('explain')))
    .summary('tell what a term means, or how a segment is, and what to do about it')
    .description(
      'Explains the words that the toolkit prints. Without a term, lists them. Of a segment it tells how each of its ' +
        'copies is; where they are, --cluster or --node says.',
    )
    .argument('[term...]', 'a state, a verdict, an outcome, an error code, a key; or a segment')
    .addOption(nodeOption())
    .addOption(inventoryOption())
    .addOption(metadataOption())
    .addHelpText('after', EXAMPLES)
    .action(async (words: string[], options: Options) => {
      const [name = ''] = words;
      if (words.length === 1 && parseSegmentName(name))
        return explainSegment(context, name, options);
      const { explanations } = await import('../../report/explanations/index.js');
      const { renderExplanation, renderTerms } = await import('../../report/pages/explain.js');
      const found = words.length > 0 ? await lookUp(words.join(' ')) : null;
      const terms = (found ? [found] : explanations.flatMap((group) => group.terms)).map(
        ({ term, aliases, summary, what, node, next }) => ({
          term,
          aliases,
          summary,
          what,
          node,
          next,
        }),
      );
      await tellAnswer(context, options, { terms }, (style) =>
        found ? renderExplanation(found, style) : renderTerms(style),
      );
    });
}

/** @throws InvalidInputError if nobody has such a segment, or no node is named. */
async function explainSegment(context: Context, name: string, options: Options): Promise<void> {
  const { node: nodes, inventory: inventories, metadata } = options;
  const { InvalidInputError } = await import('../../errors.js');
  if (nodes.length + inventories.length === 0) {
    throw new InvalidInputError(
      `${name}: expected --cluster FILE or --node to say where its copies are`,
    );
  }
  const { report } = await import('../../operations/report/report.js');
  const answer = await report(
    context.disk,
    {
      nodes,
      inventories,
      metadata,
      ignoreFormat: false,
      segments: [name],
      inputs: inputsOf(context.call),
      withRecords: false,
    },
    context.runner(options),
    context.progress(options),
  );
  const { diagnosis } = answer;
  if (diagnosis.summary.segments === 0) {
    throw new InvalidInputError(`${name}: expected a segment that a given node holds`);
  }
  if (!diagnosis.summary.isHealthy) context.raise(1);
  const { renderDiagnosisJson } = await import('../../report/diagnosis/diagnosis-page.js');
  const { renderStory } = await import('../../report/diagnosis/segment-story.js');
  await context.output.result(
    options.json
      ? renderDiagnosisJson(diagnosis)
      : renderStory(answer, await context.style(options)),
  );
  tellProblems(context, diagnosis.errors);
}

async function lookUp(word: string) {
  const { explainedWords, findExplanation } = await import('../../report/explanations/index.js');
  const found = findExplanation(word);
  if (found) return found;
  const { nearest } = await import('../../policy/nearest.js');
  const { InvalidInputError } = await import('../../errors.js');
  const meant = nearest(word, explainedWords());
  const hint = meant === null ? 'malachi explain lists the terms' : `did you mean ${meant}?`;
  throw new InvalidInputError(`unknown term '${word}' (${hint})`);
}
