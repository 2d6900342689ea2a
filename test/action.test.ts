import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { bareEnvironment, malachi } from './helpers/cli/cli.js';
import { fixtures } from './helpers/clusters/golden.js';
import { tempDirectory } from './helpers/disk/temp.js';

interface Step {
  readonly uses?: string;
  readonly with?: Readonly<Record<string, string>>;
  readonly run?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly 'working-directory'?: string;
}

interface Action {
  readonly inputs: Readonly<Record<string, { readonly default?: string }>>;
  readonly runs: { readonly steps: readonly Step[] };
}

const root = fileURLToPath(new URL('..', import.meta.url));
const action = parse(readFileSync(join(root, 'action.yml'), 'utf8')) as Action;

/** Returns a code block of this language, by its index, from docs/fixtures.md. */
function documented(language: string, index = 0): string {
  const text = readFileSync(join(root, 'docs', 'fixtures.md'), 'utf8');
  const blocks = text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms'));
  return [...blocks][index]?.[1] ?? '';
}

/** The inputs that the documented workflow passes to the action. */
function documentedInputs(): Readonly<Record<string, string>> {
  const { jobs } = parse(documented('yaml')) as { jobs: { segments: { steps: Step[] } } };
  const step = jobs.segments.steps.find(({ uses }) => uses?.includes('malachi-kit') === true);
  return step?.with ?? {};
}

/** Runs the action's steps like a CI runner. Returns the first nonzero exit code, or 0. */
function runAction(inputs: Readonly<Record<string, string>>, project: string): number | null {
  const values: Record<string, string> = { 'github.action_path': root };
  for (const [name, input] of Object.entries(action.inputs)) {
    values[`inputs.${name}`] = inputs[name] ?? input.default ?? '';
  }
  const fill = (text: string): string =>
    text.replace(/\$\{\{ (\S+) \}\}/g, (_, name: string) => values[name] ?? `no ${name}`);
  for (const { run = '', env = {}, 'working-directory': place = project } of action.runs.steps) {
    const given: Record<string, string> = {};
    for (const [name, text] of Object.entries(env)) given[name] = fill(text);
    const { status } = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', run], {
      cwd: fill(place),
      env: { ...bareEnvironment, GITHUB_ACTION_PATH: root, ...given },
    });
    if (status !== 0) return status;
  }
  return 0;
}

test("the documented workflow runs a project's cases and fails if a case fails", () => {
  const inputs = documentedInputs();
  expect(Object.keys(action.inputs)).toEqual(Object.keys(inputs));
  const project = tempDirectory();
  const place = join(project, inputs['cases'] ?? '', 'torn');
  const report = join(project, inputs['report'] ?? '');
  cpSync(join(fixtures, 'golden', 'torn-payload'), join(place, 'data'), { recursive: true });
  writeFileSync(join(place, 'case.json'), documented('json', 1));
  expect(runAction(inputs, project)).toBe(0);
  expect(readFileSync(report, 'utf8')).toContain('failures="0"');
  rmSync(join(place, 'data'), { recursive: true });
  expect(runAction(inputs, project)).toBe(1);
  expect(readFileSync(report, 'utf8')).toContain('failures="1"');
});

test("the documented case passes on the sample spec in fixture's help", () => {
  const cwd = tempDirectory();
  const [spec = ''] = /^ {2}\{"copies".*?\n\n/ms.exec(malachi(['help', 'fixture']).stdout) ?? [];
  writeFileSync(join(cwd, 'spec.json'), spec);
  writeFileSync(join(cwd, 'case.json'), documented('json', 1));
  expect(malachi(['fixture', 'spec.json', '--out', 'data'], { cwd }).status).toBe(0);
  expect(malachi(['check', '.'], { cwd }).stdout).toContain('1 passed');
});
