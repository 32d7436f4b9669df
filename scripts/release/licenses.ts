import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { listFiles } from "./files.ts";
import { type Package, productionPackages } from "./packages.ts";

/** Lists every production dependency, because a minified bundle does not say which it contains. */
export function thirdPartyLicenses(...notes: readonly string[]): string {
  const standard = standardTexts();
  return [
    "# Third-party licences\n",
    ...notes,
    // One version of a package can be installed in several places.
    ...new Set(productionPackages().map((each) => section(each, [...standard.keys()]))),
    "# Standard licence texts\n",
    ...[...standard].map(([id, text]) => `## ${id}\n\n${text.trim()}\n`),
  ].join("\n");
}

/** By SPDX id, without a copyright holder. That package ships the Apache licence unchanged. */
function standardTexts(): ReadonlyMap<string, string> {
  const mit = readFileSync("LICENSE", "utf8");
  return new Map([
    ["Apache-2.0", readFileSync("node_modules/@prometheus-io/client/LICENSE", "utf8")],
    ["MIT", mit.slice(mit.indexOf("Permission is hereby granted"))],
  ]);
}

/** Includes the licences of vendored code, such as LevelDB in classic-level. */
function section(locked: Package, standardIds: readonly string[]): string {
  const { name, version, license, path } = locked;
  const texts = listFiles(path)
    .filter((file) => !file.includes("node_modules/") && !/\.(?:[cm]?[jt]s|map)$/.test(file))
    .filter((file) => /^(?:licen[cs]e|copying|notice)/i.test(basename(file)))
    .map((file) => `### ${file}\n\n${readFileSync(join(path, file), "utf8").trim()}\n`);
  if (texts.length === 0) texts.push(standardNotice(locked, standardIds));
  return [`## ${name} ${version} (${license ?? "see below"})\n`, ...texts].join("\n");
}

function standardNotice({ name, license = "", path }: Package, known: readonly string[]): string {
  if (!license.split(" OR ").every((id) => known.includes(id))) {
    throw new Error(
      `${name} ships no text for its licence "${license}"; add one to scripts/release/licenses.ts.`,
    );
  }
  const { author } = JSON.parse(readFileSync(join(path, "package.json"), "utf8")) as {
    readonly author?: string | { readonly name: string };
  };
  const holder = (typeof author === "object" ? author.name : author) ?? `the authors of ${name}`;
  return `Copyright ${holder}. The package has no licence file; see "Standard licence texts" below.\n`;
}
