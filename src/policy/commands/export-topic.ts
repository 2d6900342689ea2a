/* Builds the command that exports a deleted topic. */
import { parseSegmentName } from '../../format/layout/names.js';
import { HOST_FLAGS, type Command, type GivenOption } from './command-call.js';
import { inputsOf } from './next-calls.js';

interface ExportedTopic {
  readonly topic: string;
  readonly segments: readonly string[];
  readonly isRecreated: boolean;
}

/**
 * The command prints the records as NDJSON, once for each replica. It reads every node, because none need have all
 * segments. `--topic` also selects a newer topic of the same name, so a filter then keeps only the deleted ranges.
 *
 * @param inputs the options of any call. The export repeats those that locate and reach the nodes.
 */
export function exportTopicCommand(
  { topic, segments, isRecreated }: ExportedTopic,
  inputs: readonly GivenOption[],
): Command {
  const nodes = inputsOf({ options: inputs }, ['--node', '--ignore-format', ...HOST_FLAGS]);
  const selection = [
    { flag: '--topic', value: topic },
    { flag: '--format', value: 'ndjson' },
  ];
  const dump = { name: 'dump', options: [...nodes, ...selection] };
  if (!isRecreated) return dump;

  const ids = segments.flatMap((segment) => parseSegmentName(segment) ?? []);
  const ranges = new Set(ids.map(({ range }) => range));
  const patterns = [...ranges].flatMap((range) => ['-e', `"segment":"${topic}-r${range}-`]);
  return { stages: [dump, ['grep', '-F', ...patterns]] };
}
