import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { compile } from '../../scripts/released/compile.mjs';
import { declarationsOf, withoutLaterMembers } from '../../scripts/released/declarations.mjs';
import { runProgram } from '../../scripts/released/run-program.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const released = join(root, 'fixtures', 'released');
const commits = readdirSync(released).filter((name) => existsSync(join(released, name, 'uses.ts')));

/** Exports whose types cannot match every release, with the reason. */
const KNOWN_INCOMPATIBLE: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  a24dc02: {
    inspect: 'no release exported a value that callers could pass as the last argument',
  },
  '00fbef0': {
    walkSteps: 'only this release excluded the limit halt from the type of an unlimited walk',
  },
};

const read = (...path: string[]): string => readFileSync(join(released, ...path), 'utf8');
const today = declarationsOf(join(root, 'dist'), 'today');

type Problems = ReturnType<typeof compile>['problems'];
const checked = new Map<string, Problems>();

/** Type-checks the current exports against those of a release. Both tests of a release share one compilation. */
function problemsOf(commit: string): Problems {
  const known = checked.get(commit);
  if (known) return known;
  const declarations = read(commit, 'declarations.d.ts');
  const { problems } = compile({
    'released.d.ts': declarations,
    'today.d.ts': withoutLaterMembers(today, declarations),
    'uses.ts': read(commit, 'uses.ts'),
    'values.ts': valuesProgram(typeNames(commit)),
  });
  checked.set(commit, problems);
  return problems;
}

test.each(commits)('keeps the exports of %s type-compatible', (commit) => {
  const problems = problemsOf(commit);
  expect(problems['released.d.ts']).toEqual([]);
  const incompatible = Object.keys(KNOWN_INCOMPATIBLE[commit] ?? {});
  const isKnown = (problem: string): boolean =>
    incompatible.some((name) => problem.includes(`typeof released.${name} `));
  const uses = problems['uses.ts'] ?? [];
  expect(uses.filter((problem) => !isKnown(problem))).toEqual([]);
  expect(uses.filter(isKnown)).toHaveLength(incompatible.length);
});

const ADDED_TO_SUMMARY = "'gaps' | 'staleIndex' | 'unreadableFrame' | 'lostEnd' | 'badManifest'";
const ADDED_TO_REPORT =
  "'settled' | 'mayBeRecord' | 'format' | 'batches' | 'logicalBytes' | 'manifest' | 'unreadableBatches' | 'beyond'";

/** Results that gained required properties. Code that reads them takes precedence. */
const ADDED_PROPERTIES: Readonly<Record<string, string>> = {
  Beyond: "'newFrames' | 'endPosition'",
  InspectSummary: ADDED_TO_SUMMARY,
  FileReport: ADDED_TO_REPORT,
  InspectionEnd: "'summary'",
  Inspection: "'summary' | 'files' | 'gaps'",
};

/** All exported types of a release, including the members of its namespaces. */
function typeNames(commit: string): string[] {
  const declarations = read(commit, 'declarations.d.ts');
  const modules = declarations.split('declare module ');
  const namespaces = [...declarations.matchAll(/export \* as (\w+) from ('.*')/g)];
  const members = namespaces.flatMap(([, namespace, path = '']) => {
    const text = modules.filter((module) => module.startsWith(path)).join('');
    return [...text.matchAll(/export (?:interface|type) (\w+) /g)].map(
      ([, name]) => `${namespace}.${name}`,
    );
  });
  const names = read(commit, 'uses.ts').match(/(?<=export type \{ )\w+/g) ?? [];
  return [...names, ...members].map((name) => (name === 'AnswerStream' ? `${name}<1, 2>` : name));
}

/** Generates a program that compiles only if each current type accepts the values of the released type. */
function valuesProgram(names: readonly string[]): string {
  return [
    "import * as released from 'released/index';",
    "import * as today from 'today/index';",
    ...names.map((name) => {
      const added = ADDED_PROPERTIES[name];
      const type = `released.${name}${added ? ` & Pick<today.${name}, ${added}>` : ''}`;
      return `(value: ${type}): today.${name} => value;`;
    }),
  ].join('\n');
}

test.each(commits)('accepts values constructed for every exported type of %s', (commit) => {
  expect(typeNames(commit)).toContain('FileReport');
  expect(problemsOf(commit)['values.ts']).toEqual([]);
});

const programs = commits.flatMap((commit) =>
  readdirSync(join(released, commit, 'programs'))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(commit, 'programs', name)),
);
const { problems, emitted } = compile(
  Object.fromEntries(programs.map((name) => [name, read(name)])),
);

test.each(programs)('%s compiles and prints its recorded output', (name) => {
  expect(problems[name]).toEqual([]);
  expect(runProgram(emitted[name] ?? '')).toBe(read(name.replace(/ts$/, 'txt')));
});
