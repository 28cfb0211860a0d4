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

/** Each member and each alternative of a union gets its own line, so that adding one changes no other line. */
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

/** The package's own declarations of these symbols, and of all that they refer to, exported or not. */
function reachable(checker: ts.TypeChecker, symbols: ts.Symbol[]): ts.Declaration[] {
  const found = new Set<ts.Declaration>();
  const add = (symbol: ts.Symbol): void => {
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    for (const node of target.declarations ?? []) {
      const { isDeclarationFile, fileName } = node.getSourceFile();
      if (isDeclarationFile && !fileName.includes('/node_modules/') && isTopLevel(node)) found.add(node);
    }
  };
  const visit = (node: ts.Node): void => {
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
    if (symbol) add(symbol);
    node.forEachChild(visit);
  };
  symbols.forEach(add);
  found.forEach(visit); // Also visits the declarations that are added meanwhile.
  return [...found];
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
    return [...symbols.map(({ name }) => `${label} exports ${name}`), ...reachable(checker, symbols).flatMap(describe)];
  });
  return [...new Set(lines)].sort();
}
