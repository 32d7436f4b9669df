/**
 * Finds the code that Blanket needs by following imports. The build's bundles and the packages that
 * they import are copied. Other modules are bundled, because they are hundreds of files.
 */
import { existsSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, resolve } from "node:path";

import { build } from "esbuild";

import { type Files, pathsIn } from "./files.ts";
import { originalUrls } from "./original-urls.ts";
import { nativePackages } from "./packages.ts";

/** Nothing in dist/ imports these. */
const entryPoints = ["dist/keeper/main.js", "dist/keeper/pack/main.js", "dist/client/index.js"];

const options = {
  bundle: true,
  write: false,
  metafile: true,
  format: "esm",
  platform: "node",
  target: "node26",
  // Resolve packages as Node.js does, without the `module` condition.
  conditions: [] as string[],
  preserveSymlinks: true,
  logLevel: "error",
} as const;

export async function code(): Promise<Files> {
  const built = pathsIn("dist").filter((path) => !/\.(?:map|d\.ts)$/.test(path));
  const scripts = built.filter((path) => path.endsWith(".js") && !path.startsWith("dist/web/"));
  const assets = built.filter((path) => !scripts.includes(path));
  // tsc ends each of its files with this comment.
  const bundles = scripts.filter(
    (path) => !/\/\/# sourceMappingURL=\S+$/.test(readFileSync(path, "utf8")),
  );
  const imports = await importsOf(bundles);
  const modules = [...new Set([...entryPoints, ...imports])].filter(
    (path) => scripts.includes(path) && !bundles.includes(path),
  );
  const native = nativePackages().map(({ name }) => name);
  const packages = imports.filter((name) => !name.startsWith("dist/") && !isBuiltin(name));
  const copied = [...assets, ...bundles, ...(await packageFiles([...packages, ...native]))];
  // A module that two bundles share, such as the error class, must stay a single copy.
  const separate = [...bundles, ...modules];
  return [
    ...copied.map((path) => [path, readFileSync(path)] as const),
    ...(await Promise.all(modules.map((path) => bundle(path, separate, native)))),
  ];
}

/** Package names, and paths relative to the checkout. */
async function importsOf(files: readonly string[]): Promise<readonly string[]> {
  const { metafile } = await build({
    ...options,
    absWorkingDir: process.cwd(),
    entryPoints: [...files],
    outdir: "unused",
    external: ["*"],
  });
  return Object.entries(metafile.inputs).flatMap(([file, { imports }]) =>
    imports.map(({ path }) => (path.startsWith(".") ? join(dirname(file), path) : path)),
  );
}

async function packageFiles(names: readonly string[]): Promise<readonly string[]> {
  const contents = names.map((name) => `import(${JSON.stringify(name)});`).join("\n");
  const { metafile } = await build({
    ...options,
    absWorkingDir: process.cwd(),
    stdin: { contents, resolveDir: process.cwd() },
  });
  const files = Object.keys(metafile.inputs).filter((path) => path.startsWith("node_modules/"));
  return [...new Set([...files, ...files.flatMap(manifestsAbove)])];
}

function manifestsAbove(path: string): readonly string[] {
  const directory = dirname(path);
  if (directory === ".") return [];
  const manifest = join(directory, "package.json");
  return [...(existsSync(manifest) ? [manifest] : []), ...manifestsAbove(directory)];
}

/** Includes all that `entry` imports, except the `separate` files and the `native` packages. */
export async function bundle(
  entry: string,
  separate: readonly string[],
  native: readonly string[],
) {
  const { outputFiles } = await build({
    ...options,
    absWorkingDir: process.cwd(),
    entryPoints: [entry],
    outfile: entry,
    allowOverwrite: true,
    external: [
      ...separate.filter((path) => path !== entry).map((path) => resolve(path)),
      ...native,
    ],
    plugins: [originalUrls(entry)],
  });
  return [entry, outputFiles[0]?.contents ?? ""] as const;
}
