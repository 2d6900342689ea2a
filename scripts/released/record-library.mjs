// node scripts/released/record-library.mjs CHECKOUT COMMIT: records the type declarations of the
// release built in CHECKOUT, and the output of the sample programs that use it.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { root } from '../source.mjs';
import { compile } from './compile.mjs';
import { declarationsOf } from './declarations.mjs';
import { runProgram } from './run-program.mjs';

const [checkout, commit] = [resolve(process.argv[2]), process.argv[3]];
const place = join(root, 'fixtures/released', commit);

const declarations = declarationsOf(join(checkout, 'dist'), 'released');
writeFileSync(join(place, 'declarations.d.ts'), declarations);
writeFileSync(join(place, 'uses.ts'), usesOf(join(checkout, 'dist/index.d.ts')));

const programs = join(place, 'programs');
const names = readdirSync(programs).filter((name) => name.endsWith('.ts'));
const texts = names.map((name) => [name, readFileSync(join(programs, name), 'utf8')]);
const { problems, emitted } = compile(Object.fromEntries(texts), checkout);
for (const name of names) {
  if (problems[name].length > 0) throw new Error(`${name}: ${problems[name].join('\n')}`);
  const printed = runProgram(emitted[name], checkout);
  writeFileSync(join(programs, name.replace(/ts$/, 'txt')), printed);
}

/** Generates a program that compiles only if each current export can replace the released one. */
function usesOf(index) {
  const program = ts.createProgram([index], {
    module: ts.ModuleKind.NodeNext,
    moduleResolution: ts.ModuleResolutionKind.NodeNext,
  });
  const checker = program.getTypeChecker();
  const exported = checker.getExportsOfModule(
    checker.getSymbolAtLocation(program.getSourceFile(index)),
  );
  const lines = [
    "import * as released from 'released/index';",
    "import * as today from 'today/index';",
  ];
  for (const symbol of exported) {
    const { name } = symbol;
    const { flags, declarations: [declaration] = [] } =
      symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    if (!(flags & ts.SymbolFlags.Value)) {
      lines.push(`export type { ${name} } from 'today/index';`);
      continue;
    }
    lines.push(`export const ${name}: typeof released.${name} = today.${name};`);
    if (!(flags & ts.SymbolFlags.Class) || isMadeByPackage(declaration)) continue;
    // TypeScript compares constructor parameters strictly only in this form.
    const made = `new (...args: ConstructorParameters<typeof released.${name}>) => released.${name}`;
    lines.push(`export const new${name}: ${made} = today.${name};`);
  }
  return `${lines.join('\n')}\n`;
}

function isMadeByPackage(declaration) {
  const isAbstract = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Abstract;
  return isAbstract || /private constructor/.test(declaration.getText());
}
