import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import ts from 'typescript';

interface Manifest {
  name: string;
  exports: Record<string, Record<string, string>>;
}

const printer = ts.createPrinter({ removeComments: true });

function print(node: ts.Node): string {
  return printer
    .printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
    .replace(/\s+/g, ' ')
    .replace(/^ ?(export )?(declare )?|;$/g, '');
}

/** A private constructor is part of the API: it forbids `new`. */
function isVisible(member: ts.Declaration): boolean {
  return ts.isConstructorDeclaration(member) || !(ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private);
}

function nameOf(node: ts.ClassDeclaration | ts.InterfaceDeclaration | ts.TypeAliasDeclaration): string {
  return (node.name?.text ?? 'default') + (node.typeParameters ? `<${node.typeParameters.map(print).join(', ')}>` : '');
}

/** Each member and each alternative of a union gets its own line, so that adding one changes none of these. */
function describe(node: ts.Declaration): string[] {
  if (ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)) {
    const abstract = ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Abstract ? 'abstract ' : '';
    const owner = `${abstract}${ts.isClassDeclaration(node) ? 'class' : 'interface'} ${nameOf(node)}`;
    const members = [...node.members].filter(isVisible).map((member) => `${owner} { ${print(member)} }`);
    return [[owner, ...(node.heritageClauses ?? []).map(print)].join(' '), ...members];
  }
  if (ts.isTypeAliasDeclaration(node) && ts.isUnionTypeNode(node.type)) {
    return node.type.types.map((alternative) => `type ${nameOf(node)} = | ${print(alternative)}`);
  }
  return [print(node)];
}

function isTopLevel(node: ts.Declaration): boolean {
  return !ts.isSourceFile(node) && (ts.isVariableDeclaration(node) || ts.isSourceFile(node.parent));
}

function ownDeclarations(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Declaration[] {
  const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  return (target.declarations ?? []).filter((node) => {
    const { isDeclarationFile, fileName } = node.getSourceFile();
    return isDeclarationFile && !fileName.includes('/node_modules/') && isTopLevel(node);
  });
}

/** The package's own declarations that applications supply values of, and those that they receive values of. */
interface Reachable {
  supplied: Set<ts.Declaration>;
  received: Set<ts.Declaration>;
}

/** Only the package implements its classes and `@sealed` interfaces, even if applications pass their instances back. */
function isOwnImplementation(node: ts.Declaration): boolean {
  return ts.isClassDeclaration(node) || ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'sealed');
}

/** Follows all references from these declarations, exported or not. Each parameter reverses the direction. */
function reachable(checker: ts.TypeChecker, roots: ts.Declaration[]): Reachable {
  const found: Reachable = { supplied: new Set(), received: new Set() };
  const add = (node: ts.Declaration, supplied: boolean): void => {
    const direction = supplied && !isOwnImplementation(node);
    const seen = direction ? found.supplied : found.received;
    if (seen.has(node)) return;
    seen.add(node);
    visit(node, direction);
  };
  const visit = (node: ts.Node, supplied: boolean): void => {
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
    for (const declaration of symbol ? ownDeclarations(checker, symbol) : []) add(declaration, supplied);
    node.forEachChild((child) => {
      visit(child, ts.isParameter(child) ? !supplied : supplied);
    });
  };
  for (const root of roots) add(root, false);
  return found;
}

/** One line for all required members: a new one breaks the applications that supply the interface. */
function requiredMembers(node: ts.Declaration): string[] {
  if (!ts.isInterfaceDeclaration(node)) return [];
  const names = node.members.filter((one) => !one.questionToken).map((one) => (one.name ? print(one.name) : '()'));
  return [`interface ${nameOf(node)} requires [${[...new Set(names)].sort().join(', ')}]`];
}

/** Counts the alternatives: a new one breaks an exhaustive `switch` over a received value. */
function alternatives(node: ts.Declaration): string[] {
  if (!ts.isTypeAliasDeclaration(node) || !ts.isUnionTypeNode(node.type)) return [];
  return [`type ${nameOf(node)} has ${String(node.type.types.length)} alternatives`];
}

function describeAll(checker: ts.TypeChecker, symbols: ts.Symbol[]): string[] {
  const exported = symbols.flatMap((symbol) => ownDeclarations(checker, symbol));
  const all = reachable(checker, exported);
  // Exporting a type says nothing about its direction; the functions and classes that use it do.
  const values = exported.filter((node) => !ts.isInterfaceDeclaration(node) && !ts.isTypeAliasDeclaration(node));
  const { supplied, received } = reachable(checker, values);
  return [
    ...[...all.supplied, ...all.received].flatMap(describe),
    ...[...supplied].flatMap(requiredMembers),
    ...[...received].flatMap(alternatives),
  ];
}

/** A package's public API as sorted lines: the names that each entry point's code and types export, and their types. */
export function publicApi(directory: string): string[] {
  const manifest = JSON.parse(readFileSync(resolve(directory, 'package.json'), 'utf8')) as Manifest;
  const entries = Object.entries(manifest.exports).flatMap(([path, conditions]) =>
    Object.entries(conditions).map(([condition, file]) => ({
      label: `${manifest.name}${path.slice(1)} (${condition})`,
      file: resolve(directory, file),
    })),
  );
  const program = ts.createProgram(
    entries.map(({ file }) => file),
    { allowJs: true, module: ts.ModuleKind.Node16, noLib: true, types: [] },
  );
  const checker = program.getTypeChecker();
  const lines = entries.flatMap(({ label, file }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (!module) throw new Error(`${file} is missing, or is not a module`);
    // The compiler counts JSDoc types as exports, but users cannot import them.
    const symbols = checker
      .getExportsOfModule(module)
      .filter(({ declarations }) => !declarations?.some(ts.isJSDocTypedefTag))
      .filter(({ name }) => name !== '__esModule');
    return [...symbols.map(({ name }) => `${label} exports ${name}`), ...describeAll(checker, symbols)];
  });
  return [...new Set(lines)].sort();
}
