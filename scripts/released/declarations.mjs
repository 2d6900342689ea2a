// Flattens a build's type declarations so that a release can be compared with the current API.
import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import ts from 'typescript';

/**
 * Returns all declarations reachable from `index.d.ts` as ambient modules, with `NAME/index` as the
 * entry point. Methods become function properties so that parameters are compared strictly. Private
 * members are removed because they make classes from different builds incompatible.
 *
 * @param dist the build directory.
 */
export function declarationsOf(dist, name) {
  const texts = new Map();
  const visit = (path) => {
    if (texts.has(path)) return;
    texts.set(path, '');
    const source = ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest);
    const resolve = (specifier) => {
      if (!specifier.startsWith('.')) return specifier;
      const target = join(dirname(path), specifier.replace(/\.js$/, '.d.ts'));
      visit(target);
      return moduleName(target);
    };
    const { transformed } = ts.transform(source, [comparable(resolve)]);
    texts.set(path, ts.createPrinter({ removeComments: true }).printFile(transformed[0]));
  };
  const moduleName = (path) => `${name}/${relative(dist, path).replace(/\.d\.ts$/, '')}`;
  visit(join(dist, 'index.d.ts'));
  return [...texts]
    .map(([path, text]) => `declare module '${moduleName(path)}' {\n${text}}\n`)
    .sort()
    .join('');
}

/** `protected` would make identical classes from different builds incompatible. */
const DROPPED = new Set([ts.SyntaxKind.DeclareKeyword, ts.SyntaxKind.ProtectedKeyword]);

const comparable = (resolve) => (context) => (source) => {
  const { factory } = context;
  const literal = (node) => factory.createStringLiteral(resolve(node.text), true);
  const visit = (node) => {
    if (isPrivate(node)) return undefined;
    if (DROPPED.has(node.kind)) return undefined;
    if (ts.isStringLiteral(node) && isSpecifier(node)) return literal(node);
    const visited = ts.visitEachChild(node, visit, context);
    if (ts.isMethodSignature(node) || ts.isMethodDeclaration(node)) {
      const { modifiers, name, questionToken, typeParameters, parameters, type } = visited;
      const held = factory.createFunctionTypeNode(typeParameters, parameters, type);
      return ts.isMethodSignature(node)
        ? factory.createPropertySignature(modifiers, name, questionToken, held)
        : factory.createPropertyDeclaration(modifiers, name, questionToken, held, undefined);
    }
    return visited;
  };
  const specifiers = new Set();
  const isSpecifier = (node) => specifiers.has(node);
  const collect = (node) => {
    if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) {
      if (node.moduleSpecifier) specifiers.add(node.moduleSpecifier);
    }
    if (ts.isImportTypeNode(node)) specifiers.add(node.argument.literal);
    ts.forEachChild(node, collect);
  };
  collect(source);
  return ts.visitNode(source, visit);
};

function isPrivate(node) {
  if (!ts.isClassElement(node) || ts.isConstructorDeclaration(node)) return false;
  if (node.name && ts.isPrivateIdentifier(node.name)) return true;
  return (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) !== 0;
}

/**
 * Removes class members added since the release. They cannot break existing programs, because every
 * instance is created by the current build.
 */
export function withoutLaterMembers(text, released) {
  const parse = (of) => ts.createSourceFile('of.d.ts', of, ts.ScriptTarget.Latest, true);
  const known = new Map();
  const collect = (node) => {
    if (ts.isClassDeclaration(node)) known.set(node.name.text, new Set(node.members.map(nameOf)));
    ts.forEachChild(node, collect);
  };
  collect(parse(released));
  const later = (context) => (source) => {
    const visit = (node) => {
      const members = ts.isClassElement(node) && known.get(node.parent.name?.text);
      if (members && !members.has(nameOf(node))) return undefined;
      return ts.visitEachChild(node, visit, context);
    };
    return ts.visitNode(source, visit);
  };
  return ts.createPrinter().printFile(ts.transform(parse(text), [later]).transformed[0]);
}

const nameOf = (member) => member.name?.getText() ?? '';
