import { Argument } from 'commander';
import { sumOf } from '../../basics/lists.js';
import { InvalidInputError } from '../../errors.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { documentPath } from '../documents.js';
import { OUTPUT_OPTIONS } from '../options/common.js';
import { flagOption, requiredOption, type ValuesOf } from '../options/kinds.js';
import { printResult, completeResult } from '../print-result.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...OUTPUT_OPTIONS,
  example: flagOption(
    '--example',
    'instead of a spec, generate a three-node cluster with overruns and damaged tails',
  ),
  out: requiredOption('--out <dir>', 'output directory to create'),
};
type Options = ValuesOf<typeof OPTIONS>;

export const fixtureCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'generate intact or corrupt segments for tests',
  description:
    'Writes segment files with the segment store, then corrupts them as the spec describes.',
  argument: new Argument('[spec]', 'a JSON file that describes the fixture'),
  options: OPTIONS,
  notes: [
    'A spec lists segment copies and the corruption to apply to each:',
    [
      '{"copies": [{"path": "events-r0-s0", "base_offset": 100,',
      '  "records": [{"count": 5, "key": "k{n}", "value": "value {offset}"}],',
      '  "rolls": [103], "prealloc_bytes": 65536,',
      '  "damage": [{"step": "torn", "record": {"value": "lost"}, "size": 20}]}]}',
    ],
    'That spec yields a torn write. This step yields rot instead:',
    ['{"step": "flip", "at": {"frame": 1, "part": "crc"}, "bit": 3}'],
    'Steps: cut, flip, zero, garbage, torn, frame, payload, remove, mark. docs/fixtures.md lists their keys. Use "cluster" ' +
      'instead of "copies" to describe nodes and segments; this also generates metadata.json. ' +
      'See schemas/fixture-spec.schema.json for the full format.',
    'Limits: 64 GiB and 50,000,000 records in all copies together, and 1 GiB per record.',
  ],
  examples: [
    '$ malachi fixture --example --out demo',
    '$ malachi fixture torn.json --out torn && malachi inspect torn',
    '$ malachi fixture cluster.json --out demo --json | jq .summary',
  ],
  exitCodes: {
    0: 'the fixture was created',
    2: 'the spec is invalid or cannot be satisfied',
    3: 'I/O or system error',
    4: '--out already exists or is inside a log directory',
  },
  run: runFixture,
};

async function runFixture(
  context: Context,
  options: Options,
  specPath?: string,
): Promise<ExitCode> {
  if (options.example === (specPath !== undefined))
    throw new InvalidInputError('pass either a spec file or --example');
  const { EXAMPLE_SPEC } = await import('../../operations/fixture/example-spec.js');
  const { makeFixture, readFixtureSpec } = await import('../../operations/fixture/fixture.js');
  const { makeNewDirectory } = await import('../../engine/commit/new-directory.js');
  const { renderExample, renderFixture } = await import('../../output/pages/fixture.js');
  const { disk, onInterrupt } = context;
  const { out } = options;
  const spec =
    specPath === undefined
      ? readFixtureSpec(disk, '--example', EXAMPLE_SPEC)
      : readFixtureSpec(disk, documentPath(specPath));
  const files = await makeNewDirectory(disk, out, onInterrupt, (directory) =>
    makeFixture(disk, directory, spec),
  );
  const bytes = sumOf(files, (file) => file.bytes);
  const summary = { copies: spec.copies.length, files: files.length, bytes };
  const render = options.example ? renderExample : renderFixture;
  const weights = { out: 'informs', files: 'informs', summary: 'informs' } as const;
  const printable = completeResult({ out, files, summary }, weights, render);
  return (await printResult(context, options, printable)).exitCode;
}
