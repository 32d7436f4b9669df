/** The npm package for machines that run no node: the CLI, the JavaScript client and the manual. */
import { readFileSync } from "node:fs";

import { version } from "../../src/core/version.ts";
import { bundle } from "./code.ts";
import { pathsIn, writeFiles } from "./files.ts";
import { thirdPartyLicenses } from "./licenses.ts";

export const clientPackage = `blanket-cli-${version}.tgz`;

/** The prelude is put before this file's code, because a second file would slow every start. */
const launcher = "dist/cli/entry.cjs";
const prelude = "scripts/release/client-prelude.cjs";
const main = "dist/client/index.js";
/** The bundles share one copy of the error class. */
const errors = "dist/core/errors.js";

/** The CLI recognizes this package by the absence of `dist/node/` and `src/node/`. */
export async function writeClientTree(directory: string): Promise<void> {
  const { license } = JSON.parse(readFileSync("package.json", "utf8")) as { license: string };
  const manifest = {
    name: "blanket-cli",
    version,
    description: "The command line and the JavaScript client of Blanket, without the node",
    license,
    type: "module",
    bin: { blanket: launcher },
    main,
    engines: { node: ">=26" },
  };
  const copied = [
    ...pathsIn("bin/completion"),
    "dist/cli/modules.image",
    "dist/cli/mcp/serve.js",
    "dist/cli/outline/outlines.json",
    ...pathsIn("docs").filter((path) => path.endsWith(".md")),
    "README.md",
    "LICENSE",
  ];
  writeFiles(directory, [
    ["package.json", `${JSON.stringify(manifest, null, 2)}\n`],
    ["THIRD-PARTY-LICENSES.md", thirdPartyLicenses()],
    [launcher, readFileSync(prelude, "utf8") + readFileSync(launcher, "utf8")],
    ...copied.map((path) => [path, readFileSync(path)] as const),
    await bundle(errors, [], []),
    await bundle(main, [errors], []),
  ]);
}
