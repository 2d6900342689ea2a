// npm run test:mutants -- [--only FILE[:FIRST-LAST]] [--workers N] [MODULE...]
//
// Runs Stryker on each module, prints the mutants that no test killed, and fails below 90%.
// Only a module's direct tests count. They run in one process under mocha, so they may use only `test`,
// `describe`, `expect` and `onTestFinished` of vitest, and no fixtures.
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { Stryker } from '@stryker-mutator/core';
import { MODULES } from './modules.mjs';

const REQUIRED_SCORE = 90;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', multiple: true },
    workers: { type: 'string', default: String(availableParallelism()) },
  },
});
const names = positionals.length > 0 ? positionals : Object.keys(MODULES);
const unknown = names.find((name) => !Object.hasOwn(MODULES, name));
if (unknown !== undefined) {
  console.error(`unknown module ${unknown}. The modules are: ${Object.keys(MODULES).join(', ')}`);
  process.exit(2);
}

function mutate(name) {
  const { source, tests } = MODULES[name];
  return new Stryker({
    mutate: values.only ?? [source],
    plugins: [import.meta.resolve('@stryker-mutator/mocha-runner')],
    // Runs in .stryker-tmp/SANDBOX. The sandbox's own copy of the script would not find esbuild.
    buildCommand: `node ../../mutation/bundle.mjs tests.mjs ${[tests].flat().join(' ')}`,
    testRunner: 'mocha',
    mochaOptions: { spec: ['tests.mjs'] },
    ignorePatterns: ['/dist', '/out', '/docs', '/bench', '/deploy', '/fixtures'],
    disableTypeChecks: false,
    // Stryker would parse this file with an API that TypeScript 7 lacks. It has no paths to rewrite.
    tsconfigFile: '',
    concurrency: Number(values.workers),
    reporters: [],
    logLevel: 'error',
    cleanTempDir: 'always',
  }).runMutationTest();
}

const oneLine = (code) => code.replace(/\s+/g, ' ').replace(/^(.{70}).+/, '$1...');

function describe({ fileName, location: { start, end }, replacement, status }) {
  const lines = readFileSync(fileName, 'utf8')
    .split('\n')
    .slice(start.line - 1, end.line);
  lines.push(lines.pop().slice(0, end.column - 1));
  const original = lines.join('\n').slice(start.column - 1);
  const place = `${relative('.', fileName)}:${start.line}:${start.column}`;
  const remark = status === 'NoCoverage' ? ' (not covered)' : '';
  return `${place}: ${oneLine(original)} -> ${oneLine(replacement)}${remark}`;
}

for (const name of names) {
  const mutants = await mutate(name);
  const having = (...states) => mutants.filter(({ status }) => states.includes(status));
  const [killed, survivors] = [having('Killed', 'Timeout'), having('Survived', 'NoCoverage')];
  const lines = survivors.map(describe).sort(new Intl.Collator('en', { numeric: true }).compare);
  if (lines.length > 0) console.log(`Survivors, to compare with mutation/equivalent/${name}.md:`);
  for (const line of lines) console.log(line);
  const total = killed.length + survivors.length;
  const score = (100 * killed.length) / total;
  console.log(`${name}: ${score.toFixed(1)}% (${killed.length} of ${total} killed)`);
  if (!(score >= REQUIRED_SCORE)) process.exitCode = 1;
}
