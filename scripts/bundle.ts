/**
 * The build steps after tsc: removes stale files, records the commit, and bundles the programs
 * whose many small modules take longer to load than to run. Each bundle replaces tsc's output.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, resolve } from "node:path";

import { build, type BuildOptions, type Plugin } from "esbuild";

import { writeImage } from "./cli-image.ts";
import { toAscii } from "./to-ascii.ts";

const image = "dist/cli/modules.image";
const launched = "dist/cli/entry.cjs";

removeStale("dist", "src");
writeCommit("dist/core/version.js");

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
const mcp = "dist/cli/mcp/serve.js";
const node = "dist/node/start.js";
/** Fastify's default schema compilers, Ajv's formats, and the library behind `app.inject`. */
const unusedByFastify =
  /^(@fastify\/(ajv|fast-json-stringify)-compiler|ajv-formats|light-my-request)$/;

/**
 * Every command that reads a config file runs this module. The image would load all of its library,
 * 22 kB, for one function.
 */
await bundle("dist/core/decode-text.js", { minify: false });

await writeImage(image, "dist/cli/start.js", [resolve(node), resolve(mcp)]);

/** The loader of that image. Node.js starts CommonJS faster than an ES module. */
await bundle(launched, {
  entryPoints: ["dist/cli/entry.js"],
  format: "cjs",
  define: { "import.meta.dirname": "__dirname" },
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

/** Keeps current files in place, because a node may be running from `output` during the build. */
function removeStale(output: string, source: string): void {
  for (const entry of readdirSync(output, { withFileTypes: true })) {
    const path = join(output, entry.name);
    const origin = join(source, entry.name.replace(/\.(?:d\.ts|js|js\.map)$/, ".ts"));
    if (origin === join("src", "web") || path === image || path === launched) continue;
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
    target: "node26",
    minify: true,
    logLevel: "warning",
    ...options,
  });
  writeFileSync(entry, toAscii(readFileSync(entry, "utf8")));
}
