import { Argument } from 'commander';
import { sumOf } from '../../basics/lists.js';
import { printAnswer, wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { ANSWER_OPTIONS } from '../options/common.js';
import { requiredOption, type ValuesOf } from '../options/kinds.js';

const OPTIONS = { ...ANSWER_OPTIONS, out: requiredOption('--out <dir>', 'a new directory for it') };
type Options = ValuesOf<typeof OPTIONS>;

export const fixtureCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'make segment files of a described shape, whole or damaged',
  description: 'Makes segment files with the store itself, and damages them as the spec says.',
  argument: new Argument('<spec>', 'a JSON file that describes the fixture'),
  options: OPTIONS,
  notes: [
    'A spec describes the copies of segments, and then what became of them:',
    [
      '{"copies": [{"path": "events-r0-s0", "base_offset": 100,',
      '  "records": [{"count": 5, "key": "k{n}", "value": "value {offset}"}],',
      '  "rolls": [103], "prealloc_bytes": 65536,',
      '  "damage": [{"step": "flip", "at": {"frame": 1, "part": "crc"}, "bit": 3},',
      '             {"step": "torn", "record": {"value": "lost"}, "size": 20}]}]}',
    ],
    'Steps: cut, flip, zero, garbage, torn, frame, payload, remove, mark. Instead of "copies", a "cluster" ' +
      'describes nodes and segments, and their metadata.json is made too. schemas/fixture-spec.schema.json has all ' +
      'of it.',
    'Limits: 64 GiB and 50,000,000 records in all copies together, and 1 GiB per record.',
  ],
  examples: [
    '$ malachi fixture torn.json --out torn && malachi inspect torn',
    '$ malachi fixture cluster.json --out demo --json | jq .summary',
  ],
  exitCodes: {
    0: 'made',
    2: 'the spec is invalid, or cannot be met',
    3: 'the system failed',
    4: '--out is taken, or lies inside a log root',
  },
  run: runFixture,
};

async function runFixture(context: Context, options: Options, specPath: string): Promise<void> {
  const { makeFixture, readFixtureSpec } = await import('../../operations/fixture/fixture.js');
  const { makeNewDirectory } = await import('../../engine/commit/new-directory.js');
  const { renderFixture } = await import('../../output/pages/fixture.js');
  const { disk, onInterrupt } = context;
  const { out } = options;
  const spec = readFixtureSpec(disk, specPath);
  const files = await makeNewDirectory(disk, out, onInterrupt, (directory) =>
    makeFixture(disk, directory, spec),
  );
  const bytes = sumOf(files, (file) => file.bytes);
  const summary = { copies: spec.copies.length, files: files.length, bytes };
  await printAnswer(context, options, wholeAnswer({ out, files, summary }, renderFixture));
}
