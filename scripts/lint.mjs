// Type-checks every project and runs ESLint, like `npm run types` followed by `npx eslint .`. Both
// use the same compiler programs, so that the types are computed only once.
import { ESLint } from 'eslint';
import ts from 'typescript';
import { root } from './source.mjs';

/** The directories that have a tsconfig.json. A later project takes its files from an earlier one. */
const PROJECTS = ['', 'src/report-viewer/', 'test/report-viewer/'];

const programs = PROJECTS.map((directory) => createProgram(`${root}${directory}tsconfig.json`));
const diagnostics = programs.flatMap((program) => ts.getPreEmitDiagnostics(program));
process.stdout.write(formatDiagnostics(diagnostics));

const eslint = new ESLint({
  cwd: root,
  overrideConfig: PROJECTS.map((directory, at) => ({
    files: [`${directory}**/*.{ts,tsx,mts,cts}`],
    languageOptions: { parserOptions: { projectService: false, programs: [programs[at]] } },
  })),
});
const results = await eslint.lintFiles('.');
process.stdout.write(await (await eslint.loadFormatter()).format(results));

if (diagnostics.length > 0 || results.some(({ errorCount }) => errorCount > 0))
  process.exitCode = 1;

function createProgram(path) {
  const config = ts.getParsedCommandLineOfConfigFile(path, undefined, {
    ...ts.sys,
    onUnRecoverableConfigFileDiagnostic(diagnostic) {
      throw new Error(formatDiagnostics([diagnostic]));
    },
  });
  return ts.createProgram({
    rootNames: config.fileNames,
    options: config.options,
    configFileParsingDiagnostics: ts.getConfigFileParsingDiagnostics(config),
    // ESLint's parser needs the parent of each node.
    host: ts.createCompilerHost(config.options, true),
  });
}

function formatDiagnostics(list) {
  return ts.formatDiagnostics(list, ts.createCompilerHost({}));
}
