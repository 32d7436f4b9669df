// Finds the ways in which a user of this machine could become root through the node, or read the
// cluster's secret. A group's permission always counts, because it is also the mask of an ACL.

import { globSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

import { ownDirectory } from "../../config/installed.ts";
import { readConfigFile } from "../../config/read-config-file.ts";
import { readPath } from "../../config/read-setting.ts";
import { findWritable } from "../../config/writable.ts";
import type { NodeConfig, NodeOptions } from "../../contract/config/config.ts";
import { parseJoinToken } from "../../contract/config/join-token.ts";
import { orUndefined } from "../../core/errors.ts";
import { hexOf } from "../../core/ids.ts";
import { isTable } from "../../core/input/is-table.ts";
import type { IsolationRisk } from "../../core/membership/isolation.ts";
import { sha256 } from "../sha256.ts";

type Paths = Pick<
  NodeConfig,
  "configFile" | "dataDirectory" | "typeDirectories" | "applyDirectory"
>;

/** For each directory tree. A release has at most 500 files, and a checkout far too many. */
const entriesMax = 2_000;

/** `secrets` are the valid ones, in hexadecimal. */
export function findMachineRisks(
  config: Paths,
  options: NodeOptions,
  secrets: readonly string[],
): readonly IsolationRisk[] {
  const { configFile = [], applyDirectory = [], typeDirectories, dataDirectory } = config;
  const units = ownUnitFiles();
  const settings = [configFile, units.flatMap(environmentFiles)].flat();
  const trees = [ownDirectory, typeDirectories, applyDirectory].flat();
  // Root runs programs from these, such as nvidia-smi.
  const searched = ["PATH", "LD_LIBRARY_PATH"].flatMap(
    (name) => options.environment[name]?.split(":").filter(Boolean) ?? [],
  );
  const trusted = [dataDirectory, process.execPath, ...searched, ...settings, ...units];
  const writable = [...trusted.map((path) => findWritable(path)), ...trees.map(findWritableIn)];
  // `systemctl show` gives every user the command and variables of a unit, whatever its mode.
  const readable = [...[...settings, ...secretFiles(config, options)].filter(isReadable), ...units];
  const leaks = readable.filter((path) => holdsSecret(textOf(path), secrets));
  if (holdsSecret(process.argv.join(" "), secrets)) leaks.push("the node's command line");
  return [
    ...risksOf("writable", writable),
    ...risksOf("secret-readable", leaks),
    ...risksOf("password-readable", [configFile].flat().filter(isReadable).filter(holdsPassword)),
  ];
}

function risksOf(kind: IsolationRisk["kind"], subjects: readonly (string | undefined)[]) {
  return [...new Set(subjects)].flatMap((subject) =>
    subject === undefined ? [] : { kind, subject },
  );
}

function findWritableIn(directory: string): string | undefined {
  const paths = [directory];
  for (const path of paths) {
    const found = findWritable(path);
    if (found !== undefined) return found;
    const names = orUndefined(() => readdirSync(path)) ?? [];
    paths.push(...names.slice(0, entriesMax - paths.length).map((name) => join(path, name)));
  }
  return undefined;
}

function isReadable(path: string): boolean {
  const real = orUndefined(() => realpathSync(path));
  return real !== undefined && isOpen(real, 0o044);
}

function isOpen(path: string, bits: number): boolean {
  const stats = orUndefined(() => statSync(path));
  if (stats === undefined || (stats.uid === 0 && (stats.mode & bits) === 0)) return false;
  return dirname(path) === path || isOpen(dirname(path), 0o011);
}

/** Empty unless it is a regular file: a pipe would block the node. */
function textOf(path: string): string {
  return orUndefined(() => (statSync(path).isFile() ? readFileSync(path, "utf8") : "")) ?? "";
}

function holdsSecret(text: string, secrets: readonly string[]): boolean {
  const tokens = (text.match(/blanket1_[\w-]+/g) ?? []).flatMap(
    (word) => parseJoinToken(sha256, word) ?? [],
  );
  const found = [text.toLowerCase(), ...tokens.map(({ secret }) => hexOf(secret))].join(" ");
  return secrets.some((secret) => found.includes(secret));
}

/** Every URL of a channel counts, because it is often all that a sender needs. */
function holdsPassword(configFile: string): boolean {
  const file =
    textOf(configFile) === "" ? undefined : orUndefined(() => readConfigFile(configFile));
  const { channels, proxy } = file?.values ?? {};
  if (typeof proxy === "string" && proxy.includes("@")) return true;
  const tables = isTable(channels) ? Object.values(channels) : [];
  return tables.some((table) => isTable(table) && ("password" in table || "url" in table));
}

/** The files that `secret_file` and `join` name, as a flag, a variable or a key. */
function secretFiles(
  { configFile }: Paths,
  { flags, environment }: NodeOptions,
): readonly string[] {
  const here = process.cwd();
  const isFile = configFile !== undefined && textOf(configFile) !== "";
  const file = isFile ? orUndefined(() => readConfigFile(configFile)) : undefined;
  return [
    ...namedFiles(here, flags.secretFile, flags.join),
    ...namedFiles(here, environment["BLANKET_SECRET_FILE"], environment["BLANKET_JOIN"]),
    ...(file ? namedFiles(file.directory, file.values["secret_file"], file.values["join"]) : []),
  ];
}

function namedFiles(directory: string, secretFile: unknown, joins: unknown): readonly string[] {
  const words = [joins]
    .flat()
    .flatMap((each) => (typeof each === "string" ? each.split(/, */) : []));
  const names = words.filter((word) => word.startsWith("@")).map((word) => word.slice(1));
  if (typeof secretFile === "string") names.push(secretFile);
  return names.flatMap((name) => orUndefined(() => readPath(name, "", directory)) ?? []);
}

/** The system service that this process belongs to, with its drop-ins. */
function ownUnitFiles(): readonly string[] {
  const unit = /\/system\.slice\/([\w.@-]+\.service)/.exec(textOf("/proc/self/cgroup"))?.[1];
  if (unit === undefined) return [];
  return globSync(`/{etc,run,usr/lib}/systemd/{system,transient}/${unit}{,.d/*.conf}`);
}

function environmentFiles(unit: string): readonly string[] {
  return textOf(unit).match(/(?<=^EnvironmentFile=-?)\/.*\S/gm) ?? [];
}
