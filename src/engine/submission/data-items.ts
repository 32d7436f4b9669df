// The files of a data set as items. A group stores their list, so that it can still name its
// members, and compare them in a retry, after the version has been removed.

import { type DataFile, isDirectory, type Manifest } from "../../core/data/manifest.ts";
import { BlanketError } from "../../core/errors.ts";
import { hasNul, shownName } from "../../core/file-name.ts";
import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { limits } from "../../core/limits.ts";
import { matchPaths } from "../../core/output/match-tree.ts";
import type { DataItems } from "../../core/spec/array.ts";
import { type DataUse, dataUseText } from "../../core/spec/data-use.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { StoredBlob } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Manifests } from "../data-trees/manifests.ts";
import { storeText } from "../files/blob-text.ts";
import type { DataIndex } from "../replica/data-index.ts";

export interface DataItemsDeps {
  readonly ports: EnginePorts;
  readonly dataIndex: DataIndex;
  readonly manifests: Manifests;
}

export interface ListedData {
  readonly items: DataItems;
  readonly count: number;
  readonly blob: StoredBlob;
}

/**
 * `files` is the path of one of the task's data sets, or a glob below it.
 * @throws FIELD_INVALID, DATA_UNKNOWN, NODE_AWAY
 */
export async function listDataItems(
  deps: DataItemsDeps,
  files: string,
  { data = [], cwd }: Pick<TaskSpec, "data" | "cwd">,
): Promise<ListedData> {
  const pattern = files.replaceAll(/^(?:\.\/+)+|\/+$/g, "");
  const use = data.find(({ path }) => `${pattern}/`.startsWith(`${path}/`));
  if (use === undefined) throw unknownData(pattern, data);
  if (cwd !== undefined)
    throw invalid(
      `the items in ${use.path} are paths in the task's own directory, so it cannot have a cwd; remove that.`,
    );
  const problem = outputPatternProblem(pattern);
  if (problem !== undefined) throw invalid(`the pattern ${pattern} ${problem}.`);
  const { tree, manifest, keepers } = deps.dataIndex.require(use);
  const all = filesIn(await deps.manifests.obtain(tree, manifest, keepers), use);
  const paths = await matchingFiles(pattern, [...all.keys()]);
  assertUsable(paths, pattern, use);
  const lines = paths.map((path) => `${JSON.stringify([path, all.get(path)])}\n`).join("");
  if (lines.length > limits.itemsBytesMax)
    throw invalid(
      `${pattern} has too many files for one array; choose a part of them with a glob.`,
    );
  for (const path of paths) all.delete(path);
  const { sha256, sizeBytes } = await storeText(deps.ports, lines);
  const others = deps.ports.hash(JSON.stringify([...all]));
  return {
    items: { kind: "data", files, listed: { sha256, path: use.path, others } },
    count: paths.length,
    blob: { sha256, sizeBytes },
  };
}

/** The content of each file, by its path in the task's directory. */
function filesIn(manifest: Manifest, use: DataUse): Map<string, string> {
  const files = new Map<string, string>();
  for (let index = 0; index < manifest.length; index += 1) {
    const file = manifest.at(index);
    if (!isDirectory(file)) files.set(`${use.path}/${file.path}`, contentOf(file));
  }
  return files;
}

function contentOf({ sha256, isExecutable }: DataFile): string {
  return sha256 + (isExecutable ? "x" : "");
}

/** A directory that matches stands for all files below it. */
async function matchingFiles(pattern: string, paths: readonly string[]) {
  const matches = new Set(await matchPaths(pattern, paths));
  return paths.filter((path) => {
    const parts = path.split("/");
    return parts.some((_, depth) => matches.has(parts.slice(0, depth + 1).join("/")));
  });
}

function assertUsable(paths: readonly string[], pattern: string, use: DataUse): void {
  if (paths.length === 0) {
    const version = dataUseText(use);
    throw invalid(`no file of ${version} matches ${pattern}; see \`blanket data ls --files\`.`);
  }
  const raw = paths.find(hasNul);
  if (raw !== undefined)
    throw invalid(`the name ${shownName(raw)} is not UTF-8, so it cannot be an item; rename it.`);
}

function unknownData(pattern: string, data: readonly DataUse[]): BlanketError {
  const [name] = pattern.split("/");
  const known = data.length === 0 ? "" : `, only at ${data.map(({ path }) => path).join(", ")}`;
  return invalid(
    `the items are in ${pattern}, but the task has no data set at that path${known}; add --data ${name}, or data = ["${name}"] in a step.`,
  );
}

function invalid(message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field: "array" });
}
