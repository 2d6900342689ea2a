import { expect, test } from 'vitest';
import { commandGroups } from '../../../src/cli/command-table.js';
import { malachi } from '../../helpers/cli/cli.js';

const HEADER = `# Command reference

This page is generated from \`malachi help\`. To update it, edit the help in \`src/cli\`, rebuild, and run
\`npx vitest run test/cli/help/reference.test.ts --update\`.`;

function helpBlock(...command: string[]): string {
  const { status, stdout } = malachi(['help', ...command]);
  expect(status).toBe(0);
  return ['```text', stdout.trimEnd(), '```'].join('\n');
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
  const page = [HEADER, contents.join('\n'), helpBlock(), ...sections].join('\n\n');
  await expect(`${page}\n`).toMatchFileSnapshot('../../../docs/commands.md');
});
