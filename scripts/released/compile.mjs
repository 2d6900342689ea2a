// Compiles programs against a checkout's build. They are compiled together because loading the
// shared declarations takes most of the time.
import { join } from 'node:path';
import ts from 'typescript';
import { root } from '../source.mjs';

const OPTIONS = {
  strict: true,
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es2023.d.ts'],
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  types: ['node'],
  skipLibCheck: true,
};

/** The parsed declaration files on disk, by path. Most are the same for every call. */
const parsed = new Map();

/**
 * @param texts source code, keyed by file name.
 * @param checkout the checkout that `malachi-kit` resolves to.
 * @returns each file's errors (line and message), and the compiled programs.
 */
export function compile(texts, checkout = root) {
  const place = (name) => join(root, 'compiled', name);
  const held = new Map(Object.entries(texts).map(([name, text]) => [place(name), text]));
  const options = { ...OPTIONS, paths: { 'malachi-kit': [join(checkout, 'dist/index.d.ts')] } };
  const host = ts.createCompilerHost(options);
  const { getSourceFile, readFile, fileExists } = host;
  host.getSourceFile = (path, language) => {
    if (held.has(path)) return ts.createSourceFile(path, held.get(path), language);
    if (!parsed.has(path)) parsed.set(path, getSourceFile(path, language));
    return parsed.get(path);
  };
  host.readFile = (path) => held.get(path) ?? readFile(path);
  host.fileExists = (path) => held.has(path) || fileExists(path);
  const program = ts.createProgram([...held.keys()], options, host);
  const problems = {};
  const emitted = {};
  for (const name of Object.keys(texts)) {
    const file = program.getSourceFile(place(name));
    problems[name] = [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
    ].map(({ start, messageText }) => {
      const { line } = file.getLineAndCharacterOfPosition(start);
      const message = ts.flattenDiagnosticMessageText(messageText, '\n');
      return `${line + 1}: ${file.text.split('\n')[line].trim()}\n${message}`;
    });
    program.emit(file, (path, text) => (emitted[name] = text));
  }
  return { problems, emitted };
}
