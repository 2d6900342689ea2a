import { Help } from 'commander';
import { expect, test } from 'vitest';
import { commandGroups } from '../../../src/cli/command-table.js';
import { GROUPS } from '../../../src/cli/options/kinds.js';
import { malachi } from '../../helpers/cli/cli.js';

const HEADER = `# Command reference

This page is generated from \`malachi help\`. To change it, see [Contributing](../CONTRIBUTING.md#test).

Each command lists the [shared options](#shared-options) that it accepts by name only.
A [target](plans.md#targets) is a volume, a log directory, or a directory with one of these per node.`;

/** The description of a target, which the header gives once. */
const TARGET = /(?<=^ {2}target +)a volume .*HOST:PATH$/ms;

/** The options under these headings are described once. */
const shared = new Map(
  Object.values(GROUPS).map((heading) => [heading, new Map<string, string>()]),
);
const help = new Help();
const textBlock = (sections: string[]) => ['```text', sections.join('\n\n'), '```'].join('\n');

/**
 * Reduces a group of shared options to its flags, and collects the descriptions in `shared`.
 * Only an option under "Changes" may have another description in a later command, which then keeps it.
 */
function abridge(section: string): string {
  const [heading = '', ...entries] = section.split(/\n {2}(?=-)/);
  const descriptions = shared.get(heading);
  if (!descriptions) return section.replace(TARGET, 'local, or [USER@]HOST:PATH');
  const flags: string[] = [];
  const differing: string[] = [];
  for (const entry of entries) {
    const [term = '', ...lines] = entry.split(/\s{2,}/);
    const description = lines.join(' ');
    if (!descriptions.has(term)) descriptions.set(term, description);
    if (descriptions.get(term) === description) flags.push(...(term.match(/--\S+/) ?? []));
    else differing.push(entry);
  }
  if (heading !== GROUPS.changes) expect(differing).toEqual([]);
  const names = help.boxWrap(`${heading} ${flags.join(', ')}`, 78).split('\n');
  return [...names, ...differing].join('\n  ');
}

function helpBlock(command: string): string {
  const { status, stdout } = malachi(['help', command]);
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
  const page = [HEADER, contents.join('\n'), ...sections, '## Shared options', sharedBlock()].join(
    '\n\n',
  );
  for (const name of ['inspect', 'plan-overrun', 'settle', 'check', 'recover']) {
    expect(page).toContain(`Examples:\n  $ malachi ${name} `);
  }
  await expect(`${page}\n`).toMatchFileSnapshot('../../../docs/commands.md');
});
