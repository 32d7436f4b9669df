import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { listFiles } from "./files.ts";
import { type Package, productionPackages } from "./packages.ts";

/** Lists every production dependency, because a minified bundle does not say which it contains. */
export function thirdPartyLicenses(arch: string): string {
  return [
    "# Third-party licences\n",
    `The licence of Node.js is in node_modules/node-linux-${arch}/LICENSE.`,
    "Those of the web UI's packages are in dist/web/licenses.md.\n",
    ...productionPackages().map(section),
  ].join("\n");
}

/** Includes the licences of vendored code, such as LevelDB in classic-level. */
function section({ name, version, license, path }: Package): string {
  const texts = listFiles(path)
    .filter((file) => !file.includes("node_modules/") && !/\.(?:[cm]?[jt]s|map)$/.test(file))
    .filter((file) => /^(?:licen[cs]e|copying|notice)/i.test(basename(file)))
    .map((file) => `### ${file}\n\n${readFileSync(join(path, file), "utf8").trim()}\n`);
  return [`## ${name} ${version} (${license ?? "see below"})\n`, ...texts].join("\n");
}
