/**
 * The build steps after tsc: removes stale files, records the commit, and bundles the programs
 * whose many small modules take longer to load than to run. Each bundle replaces tsc's output.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, relative, resolve } from "node:path";

import { build, type BuildOptions, type Plugin } from "esbuild";

import { originalUrls } from "./original-urls.ts";

const librariesDirectory = "dist/cli/libraries";

removeStale("dist", "src");
writeCommit("dist/core/version.js");

/** The CLI's entry point, including the fast path of `blanket ps`. */
await bundle("dist/cli/entry.js", {
  external: ["main", "complete/answer-line", "fast/inputs"].map((name) =>
    resolve(`dist/cli/${name}.js`),
  ),
});

await bundle("dist/cli/fast/inputs.js", {});

/** Some packages call `require`, which an ES module must create for itself. */
const withRequire = {
  banner: {
    js: `import { createRequire as requireFor } from "node:module";
      const require = requireFor(import.meta.url);`,
  },
};
/** Never bundled: a second copy of the error class would break `instanceof`. */
const errors = resolve("dist/core/errors.js");
const libp2p = "dist/adapters/network-libp2p/libp2p-node.js";
const cli = "dist/cli/main.js";
const mcp = "dist/cli/mcp/serve.js";
const node = "dist/node/start.js";
/** Fastify's default schema compilers, Ajv's formats, and the library behind `app.inject`. */
const unusedByFastify =
  /^(@fastify\/(ajv|fast-json-stringify)-compiler|ajv-formats|light-my-request)$/;
/** These files import oclif's help, errors and logger, which a valid command line does not need. */
const oclifParser = /@oclif\/core\/lib\/(args|flags|parser\/(help|parse|validate))\.js$/;
/** Few commands use these, but in the CLI's bundle every command would have to read them. */
const largeLibraries = /^(croner|ignore|msgpackr|typebox|ws)(\/|$)/;

/**
 * All other commands. Unbundled, each loads about 270 files and takes up to twice the CPU time. A
 * command's modules still run only if it is used.
 */
await bundle(cli, {
  ...withRequire,
  minify: false,
  external: [errors, resolve(node), resolve(mcp), "msgpackr-extract", "typescript"],
  plugins: [
    lazyBuiltins(),
    lazyRequires(oclifParser),
    separateLibraries(largeLibraries, cli),
    originalUrls(cli),
  ],
});

/** Separate, so that other commands do not read the MCP library. */
await bundle(mcp, { ...withRequire, external: [errors] });

/**
 * libp2p, which a node loads only if it has peers. Bundled, it takes 150 ms of CPU time and
 * 16 MB instead of 1,000 ms and 52 MB.
 */
await bundle(libp2p, { ...withRequire, external: [errors] });

/**
 * The node has about 1,500 modules, and starts in half the time as a bundle. It is not minified, so
 * that stack traces stay readable. Modules that locate files by their own path stay external.
 */
await bundle(node, {
  ...withRequire,
  minify: false,
  external: [
    errors,
    resolve(libp2p),
    resolve("dist/node/config/default-layer.js"),
    "koffi",
    "level",
    "msgpackr-extract",
  ],
  plugins: [lazyBuiltins(), leaveOut(unusedByFastify)],
});

/** As separate modules, the keeper takes more memory and starts more slowly. */
await bundle("dist/keeper/main.js", {
  minify: false,
  external: ["koffi"],
  plugins: [lazyBuiltins()],
});

/** The runner starts once for each pack. */
await bundle("dist/keeper/pack/main.js", {
  minify: false,
  external: ["koffi"],
  plugins: [lazyBuiltins()],
});

/** Replaces packages with empty ones, because even code that never runs stays in memory. */
function leaveOut(filter: RegExp): Plugin {
  const namespace = "left-out";
  return {
    name: namespace,
    setup({ onResolve, onLoad }) {
      onResolve({ filter }, ({ path }) => ({ path, namespace }));
      onLoad({ filter: /./, namespace }, () => ({ contents: "module.exports = {};" }));
    },
  };
}

/**
 * Loads each of Node's own modules when the code that needs it runs. An `import` would move to the
 * top of the bundle, and also evaluate lazy exports, such as the WebSocket client in `node:http`.
 */
function lazyBuiltins(): Plugin {
  const namespace = "builtin";
  return {
    name: "lazy-builtins",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^[\w:/]+$/ }, ({ path, kind }) =>
        kind === "import-statement" && isBuiltin(path) ? { path, namespace } : undefined,
      );
      onLoad({ filter: /./, namespace }, ({ path }) => ({
        contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
      }));
    },
  };
}

/** In CommonJS files that tsc wrote, moves each `require` to the places that use its module. */
function lazyRequires(filter: RegExp): Plugin {
  return {
    name: "lazy-requires",
    setup({ onLoad }) {
      onLoad({ filter }, ({ path }) => {
        let contents = readFileSync(path, "utf8");
        for (const [line, name, call] of contents.matchAll(
          /^const (\w+_1) = (require\(.+\));$/gm,
        )) {
          contents = contents
            .replace(line, "")
            .replaceAll(new RegExp(`\\b${name}\\b`, "g"), `(${call})`);
        }
        return { contents };
      });
    },
  };
}

/**
 * Gives each package a bundle of its own, which `entry` loads when a module that imports it runs.
 * esbuild's own splitting is slower than no splitting, because a command then loads 100 files.
 */
function separateLibraries(filter: RegExp, entry: string): Plugin {
  const imported = new Set<string>();
  return {
    name: "separate-libraries",
    setup({ onResolve, onLoad, onEnd }) {
      // An import passes through two modules: only CommonJS can export names that are unknown at
      // build time, and only an ES module can have a separate default export.
      onResolve({ filter: /./, namespace: "library" }, ({ path }) => ({
        path,
        namespace: "loader",
      }));
      onResolve({ filter: /./, namespace: "loader" }, () => ({ external: true }));
      onResolve({ filter }, ({ path }) => ({ path, namespace: "library" }));
      onLoad({ filter: /./, namespace: "library" }, ({ path }) => ({
        contents: `export * from "${path}"; export default require("${path}").default;`,
      }));
      onLoad({ filter: /./, namespace: "loader" }, ({ path }) => {
        imported.add(path);
        const file = relative(dirname(entry), libraryFile(path));
        return { contents: `module.exports = require("./${file}")["${path}"];` };
      });
      onEnd(async () => {
        const files = Map.groupBy([...imported].toSorted(), libraryFile);
        for (const [file, paths] of files) await bundleLibrary(file, paths);
      });
    },
  };
}

/** `typebox` and `typebox/compile` share state, so they must share a file. */
function libraryFile(path: string): string {
  return join(librariesDirectory, `${path.split("/")[0]}.cjs`);
}

function bundleLibrary(file: string, paths: readonly string[]): Promise<void> {
  const contents = paths.map((path) => `export * as "${path}" from "${path}";`).join("\n");
  return bundle(file, {
    entryPoints: [],
    stdin: { contents, resolveDir: "." },
    format: "cjs",
    banner: { js: '"use strict";' },
    minify: false,
    external: ["msgpackr-extract"],
    // msgpackr passes it to `createRequire`, which also accepts a path.
    define: { "import.meta.url": "__filename" },
  });
}

/** Keeps current files in place, because a node may be running from `output` during the build. */
function removeStale(output: string, source: string): void {
  for (const entry of readdirSync(output, { withFileTypes: true })) {
    const path = join(output, entry.name);
    const origin = join(source, entry.name.replace(/\.(?:d\.ts|js|js\.map)$/, ".ts"));
    if (origin === join("src", "web") || path === librariesDirectory) continue;
    if (!existsSync(origin) && !existsSync(`${origin}x`)) rmSync(path, { recursive: true });
    else if (entry.isDirectory()) removeStale(path, origin);
  }
}

/** Does nothing if git is missing, or if the sources are inside another project's repository. */
function writeCommit(path: string): void {
  const { stdout } = spawnSync(
    "git",
    ["describe", "--always", "--abbrev=8", "--dirty", "--exclude=*"],
    {
      encoding: "utf8",
      env: {
        ...process.env,
        GIT_CEILING_DIRECTORIES: dirname(resolve(".")),
        GIT_OPTIONAL_LOCKS: "0",
      },
    },
  );
  const commit = (stdout ?? "").trim();
  if (commit === "") return;
  const code = readFileSync(path, "utf8");
  const written = code.replace("commit = null", `commit = ${JSON.stringify(commit)}`);
  if (written === code) throw new Error(`${path} has no place for the commit`);
  writeFileSync(path, written);
}

async function bundle(entry: string, options: BuildOptions): Promise<void> {
  await build({
    entryPoints: [entry],
    outfile: entry,
    allowOverwrite: true,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node24",
    minify: true,
    logLevel: "warning",
    ...options,
  });
  writeFileSync(entry, toAscii(readFileSync(entry, "utf8")));
}

/**
 * V8 keeps a program's source, with two bytes for every character if one of them is not Latin-1.
 * esbuild escapes strings and names, but not regular expressions and comments.
 */
function toAscii(code: string): string {
  return code.replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
