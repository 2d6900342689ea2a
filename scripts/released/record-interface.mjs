// node scripts/released/record-interface.mjs CHECKOUT: replaces `fixtures/released/latest` with the flags, the example
// command lines and the output schemas of the release built in CHECKOUT.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { root } from '../source.mjs';

const checkout = resolve(process.argv[2]);
const target = join(root, 'fixtures/released/latest');

/** Operators write these documents, so they are not output. */
const INPUT_SCHEMAS = ['case', 'cluster', 'fixture-spec', 'snapshot'];

function malachi(...args) {
  const command = [join(checkout, 'bin/malachi.js'), ...args];
  return execFileSync(process.execPath, command, { encoding: 'utf8' });
}

/** The flags of every command, as `help` lists them: `-j, --jobs <n>`. */
function listFlags() {
  const [, commands] = malachi('help').split('\nCommands:\n');
  const flagsOf = (name) => malachi('help', name).match(/(?<=^ {2})(-\w, )?--[a-z-]+( <.*?>)?/gm);
  const names = commands.match(/(?<=^ {2})[a-z-]+/gm).filter((name) => name !== 'help');
  return Object.fromEntries(names.map((name) => [name, flagsOf(name)]));
}

/** The complete command lines in the manual's code blocks, without their comments, pipes and redirections. */
function listExamples() {
  const pages = readdirSync(join(checkout, 'docs')).filter((name) => name.endsWith('.md'));
  const lines = ['README.md', ...pages.map((name) => `docs/${name}`)]
    .flatMap((page) => readFileSync(join(checkout, page), 'utf8').match(/```.*?```/gs) ?? [])
    .flatMap(
      (block) => block.replaceAll(/ *\\\n */g, ' ').match(/(?<=^ *(\$ )?)malachi .*/gm) ?? [],
    )
    .map((line) => line.replace(/ +[#|>&].*/, ''))
    // An ellipsis or a shell variable stands for arguments that the line does not show.
    .filter((line) => !/[…$]/.test(line));
  return [...new Set(lines)].sort();
}

rmSync(target, { recursive: true, force: true });
for (const name of readdirSync(join(checkout, 'schemas'))) {
  if (!INPUT_SCHEMAS.includes(name.replace('.schema.json', '')))
    cpSync(join(checkout, 'schemas', name), join(target, 'schemas', name));
}

const commands = {
  version: malachi('--version').trim(),
  flags: listFlags(),
  examples: listExamples(),
};
writeFileSync(join(target, 'commands.json'), `${JSON.stringify(commands, null, 2)}\n`);
