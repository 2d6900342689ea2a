import { Help } from 'commander';
import { expect, test } from 'vitest';
import { commandGroups } from '../../../src/cli/command-table.js';
import { GROUPS } from '../../../src/cli/options/kinds.js';
import { malachi } from '../../helpers/cli/cli.js';

const HEADER = `# Command reference

This page is generated from \`malachi help\`. To update it, edit the help in \`src/cli\`, rebuild, and run
\`npx vitest run test/cli/help/reference.test.ts --update\`.

Each command lists the [shared options](#shared-options) that it accepts by name only.`;

/** The options under these headings are described once. Those under "Changes" differ by command. */
const shared = new Map(
  [GROUPS.input, GROUPS.batch, GROUPS.hosts, GROUPS.output].map((heading) => [
    heading,
    new Map<string, string>(),
  ]),
);
const help = new Help();
const textBlock = (sections: string[]) => ['```text', sections.join('\n\n'), '```'].join('\n');

/** Reduces a group of shared options to its flags, and collects the descriptions in `shared`. */
function abridge(section: string): string {
  const [heading = '', ...entries] = section.split(/\n {2}(?=-)/);
  const descriptions = shared.get(heading);
  if (!descriptions) return section;
  const flags = entries.flatMap((entry) => {
    const [term = '', ...lines] = entry.split(/\s{2,}/);
    const description = lines.join(' ');
    expect(descriptions.get(term) ?? description, term).toBe(description);
    descriptions.set(term, description);
    return term.match(/--\S+/) ?? [];
  });
  return help.boxWrap(`${heading} ${flags.join(', ')}`, 78).replaceAll('\n', '\n  ');
}

function helpBlock(...command: string[]): string {
  const { status, stdout } = malachi(['help', ...command]);
  expect(status).toBe(0);
  return textBlock(stdout.trimEnd().split('\n\n').map(abridge));
}

function sharedBlock(): string {
  const terms = [...shared.values()].flatMap((descriptions) => [...descriptions.keys()]);
  const width = Math.max(...terms.map((term) => term.length));
  return textBlock(
    [...shared].map(([heading, descriptions]) =>
      [
        heading,
        ...[...descriptions].map(([term, text]) => help.formatItem(term, width, text, help)),
      ].join('\n'),
    ),
  );
}

test('docs/commands.md matches the help of every command', async () => {
  const groups = Object.entries(commandGroups).map(([title, commands]) => ({
    title,
    names: Object.keys(commands),
  }));
  const contents = groups.map(
    ({ title, names }) => `- ${title}: ${names.map((name) => `[${name}](#${name})`).join(', ')}`,
  );
  const sections = groups.flatMap(({ title, names }) => [
    `## ${title}`,
    ...names.flatMap((name) => [`### ${name}`, helpBlock(name)]),
  ]);
  const page = [
    HEADER,
    contents.join('\n'),
    helpBlock(),
    ...sections,
    '## Shared options',
    sharedBlock(),
  ].join('\n\n');
  await expect(`${page}\n`).toMatchFileSnapshot('../../../docs/commands.md');
});
