/** Writes the CLI's modules into one file. See "How the CLI starts" in docs/architecture.md. */
import { createHash } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, relative } from "node:path";

import { build, type BuildOptions, type Metafile, type Plugin, transform } from "esbuild";

import { headBytes } from "../src/cli/loader/image.ts";
import { toAscii } from "./to-ascii.ts";

type Graph = Metafile["inputs"];

const optionalPackages = ["msgpackr-extract", "typescript"];
/** These files import oclif's help, errors and logger, which a valid command line does not need. */
const oclifParser = /@oclif\/core\/lib\/(args|flags|parser\/(help|parse|validate))\.js$/;

const options = {
  bundle: true,
  write: false,
  format: "cjs",
  platform: "node",
  target: "node26",
  preserveSymlinks: true,
  define: { "import.meta.url": "__url" },
  logLevel: "warning",
} as const satisfies BuildOptions;

/** The `external` files stay outside the image. */
export async function writeImage(path: string, entry: string, external: string[]): Promise<void> {
  const { metafile } = await build({
    ...options,
    entryPoints: [entry],
    metafile: true,
    external: [...external, ...optionalPackages],
  });
  const graph = metafile.inputs;
  const isLibrary = (id: string) => !isOwn(id) && graph[id]?.format === "esm";
  const ids = new Set([entry]);
  for (const id of ids) {
    if (isLibrary(id)) continue;
    for (const each of graph[id]?.imports ?? []) if (!each.external) ids.add(each.path);
  }
  const files = [...ids].filter((id) => !isLibrary(id));
  const libraries = [...Map.groupBy([...ids].filter(isLibrary), packageOf)];
  const modules = [
    ...(await convert(files, graph)),
    ...(await Promise.all(libraries.map((each) => bundleLibrary(...each)))).flat(),
  ];
  const sources = await Promise.all(
    modules.map(async ([id, code]) => [id, await wrap(id, code)] as const),
  );
  const hash = createHash("sha256").update(JSON.stringify(sources)).digest("hex");
  // Running commands still read the old file.
  writeFileSync(`${path}.new`, encodeImage(hash, new Map(sources)));
  renameSync(`${path}.new`, path);
}

/** After the first line comes one line for each module, `ID START LENGTH`, and then the sources. */
export function encodeImage(hash: string, sources: ReadonlyMap<string, string>): string {
  let index = "";
  let start = 0;
  for (const [id, source] of sources) {
    const length = Buffer.byteLength(source);
    index += `\n${id} ${start} ${length}`;
    start += length;
  }
  index += "\n";
  const head = `${hash.slice(0, 16)} ${Buffer.byteLength(index)}`.padEnd(headBytes);
  return head + index + [...sources.values()].join("");
}

function isOwn(id: string): boolean {
  return id.startsWith("dist/");
}

function packageOf(id: string): string {
  return /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? id;
}

/**
 * A package of ES modules may have cycles and hundreds of files, so it becomes one module. Its
 * entry points, such as `typebox` and `typebox/compile`, share state.
 */
async function bundleLibrary(name: string, ids: readonly string[]) {
  const contents = ids.map((id) => `export * as "${id}" from "./${id}";`).join("\n");
  const { outputFiles } = await build({
    ...options,
    stdin: { contents, resolveDir: "." },
    banner: { js: '"use strict";' },
    external: optionalPackages,
  });
  const part = (id: string) =>
    `module.exports = { __esModule: true, ...require("${name}")["${id}"] };`;
  return [[name, outputFiles[0]?.text ?? ""] as const, ...ids.map((id) => [id, part(id)] as const)];
}

/** Turns each file into a CommonJS module that names others by their ids. */
async function convert(ids: readonly string[], graph: Graph) {
  const { outputFiles } = await build({
    ...options,
    entryPoints: ids.map((id) => ({ in: `./${id}`, out: id })),
    outdir: ".",
    plugins: [importsById(graph)],
  });
  return outputFiles.map(({ path, text }) => {
    const id = relative(".", path).replace(/\.js$/, "");
    // As an entry point, a JSON file would get no exports.
    if (id.endsWith(".json")) return [id, `module.exports = ${readFileSync(id, "utf8")};`] as const;
    let code = text.replaceAll(/\bimport\("([^"]+)"\)/g, (_, other: string) =>
      isOwn(other) && !(other in graph)
        ? `__host.importFile("${other}")`
        : `__host.load("${other}")`,
    );
    if (isOwn(id)) code = `"use strict";${withPlainExports(id, code)}`;
    return [id, isOwn(id) || oclifParser.test(id) ? withLazyImports(code) : code] as const;
  });
}

function importsById(graph: Graph): Plugin {
  function idOf(path: string, from: string): string {
    if (isBuiltin(path)) return path.replace(/^(?:node:)?/, "node:");
    const found = graph[from]?.imports.find((each) => !each.external && each.original === path);
    return found?.path ?? (path.startsWith(".") ? join(dirname(from), path) : path);
  }
  return {
    name: "imports-by-id",
    setup({ onResolve }) {
      onResolve({ filter: /./ }, ({ path, importer, kind }) =>
        kind === "entry-point"
          ? undefined
          : { path: idOf(path, relative(".", importer)), external: true },
      );
    },
  };
}

/** Replaces esbuild's getters, which are slow to define. Our modules have no cycles. */
function withPlainExports(id: string, code: string): string {
  if (/^export (?:\*|let )/m.test(readFileSync(id, "utf8"))) return code;
  const found = /^__export\(\w+, (\{[^}]+\})\);\nmodule\.exports = .+$/m.exec(code);
  if (found?.[1] === undefined) return code;
  const values = found[1].replaceAll("() => ", "");
  return `${code.replace(found[0], "")}\nmodule.exports = ${values};`;
}

/** Moves each `require` to the places that use its module. An import without names stays. */
function withLazyImports(code: string): string {
  let lazy = code;
  for (const [line, name, call] of code.matchAll(
    /^var (import_\w+|\w+_1) = ((?:__toESM\()?require\(.+\));$/gm,
  )) {
    const rest = lazy.replace(line, `var _${name};`);
    // With this flag, `__toESM` would take a whole library for its default export.
    const load = `(_${name} ??= ${call?.replace(/, 1\)$/, ")")})`;
    const moved = rest.replaceAll(new RegExp(`\\b${name}\\b`, "g"), load);
    if (moved !== rest) lazy = moved;
  }
  return lazy;
}

/** Drops unused helpers. Names stay, so that stack traces are readable. */
async function wrap(id: string, code: string): Promise<string> {
  const located = code.replaceAll(/\b__url\b/g, `__host.url("${id}")`);
  const lean = await transform(located, {
    treeShaking: true,
    minifySyntax: true,
    minifyWhitespace: true,
  });
  // Without parentheses right around it, V8 compiles the function only if the module is used.
  return `(0, function (module, exports, require, __host) {${toAscii(lean.code)}})\n`;
}
