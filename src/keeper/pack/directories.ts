import * as fs from "node:fs";

import { dataRootOf, isDataLink } from "../../core/data/task-data.ts";
import { limits } from "../../core/limits.ts";
import { maskText } from "../../core/log/masker.ts";
import {
  describeUnmatched,
  readResultFile,
  resultFileName,
  resultIsNoFile,
} from "../../core/output/result.ts";
import { selectOutputs } from "../../core/output/select.ts";
import { type Manifest, originalsName } from "../../core/pack/report.ts";
import { failureName } from "../../core/task-type/shell-traps.ts";
import {
  failureBytesMax,
  readFailure,
  type ShellFailure,
  withFailure,
} from "../../core/task/shell-verdict.ts";
import { codeOf } from "../error-code.ts";
import { createInputCopies, type Outputs } from "./input-copies.ts";
import type { ItemEnd } from "./item-runner.ts";

/** Gives each item a directory of its own, with the pack's uploads and inputs. */
interface Directories {
  open(index: number, attempt: number): string;
  /** Reads the item's result, checks its outputs, and leaves only those and its changes. */
  collect(directory: string, end: ItemEnd): Promise<ItemEnd>;
  close(): void;
}

export function createDirectories(
  root: string,
  manifest: Manifest,
  secrets: readonly string[],
): Directories {
  const inputs = fs.existsSync(`${root}/${originalsName}`) ? createInputCopies(root) : undefined;
  /** An empty directory. Renaming it is much cheaper than deleting it and making another. */
  let spare: string | undefined;
  let made: fs.Stats | undefined;
  function keepIfEmpty(directory: string): void {
    const { mode, gid } = fs.lstatSync(directory);
    if (mode === made?.mode && gid === made.gid && fs.readdirSync(directory).length === 0)
      spare = directory;
  }
  return {
    open(index, attempt) {
      const directory = `${root}/${index}`;
      if (attempt > 1 && spare !== directory)
        codeOf(() => fs.renameSync(directory, `${directory}@${attempt - 1}`));
      const empty = spare;
      spare = undefined;
      if (inputs) inputs.lend(index, attempt);
      else if (empty === undefined) fs.mkdirSync(directory);
      else fs.renameSync(empty, directory);
      made ??= fs.lstatSync(directory);
      return directory;
    },
    async collect(directory, shellExit) {
      if (inputs === undefined) codeOf(() => keepIfEmpty(directory));
      if (spare !== undefined && manifest.outputs.length === 0) return shellExit;
      const exit = withFailure(shellExit, takeFailure(`${directory}/${failureName}`));
      let end = exit;
      let outputs = noOutputs;
      try {
        end = withResult(exit, `${directory}/${resultFileName}`, secrets);
        if (end.kind === "success") outputs = await findOutputs(directory, manifest);
      } catch (error) {
        const reason = `the command succeeded, but ${maskText((error as Error).message, secrets)}`;
        if (exit.kind === "success")
          end = {
            kind: "error",
            reason,
            cause: "outputs-failed",
            ...(end.result && { result: end.result }),
          };
      }
      inputs?.takeBack(outputs);
      return end;
    },
    close() {
      inputs?.close();
      codeOf(() => spare && fs.rmdirSync(spare));
    },
  };
}

const noOutputs: Outputs = { paths: [], hasLinks: false };

function takeFailure(path: string): ShellFailure | undefined {
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  const failure = readFailure(readStart(path, failureBytesMax).toString());
  fs.unlinkSync(path);
  return failure;
}

function readStart(path: string, bytesMax: number): Buffer {
  const file = fs.openSync(path, "r");
  const start = Buffer.allocUnsafe(bytesMax);
  const size = fs.readSync(file, start);
  fs.closeSync(file);
  return start.subarray(0, size);
}

function withResult(end: ItemEnd, path: string, secrets: readonly string[]): ItemEnd {
  const found = fs.lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return end;
  if (!found.isFile()) throw new Error(resultIsNoFile);
  const reading = readResultFile(readStart(path, limits.resultBytesMax + 1), (text) =>
    maskText(text, secrets),
  );
  if (reading.kind === "result") return { ...end, result: reading.result };
  if (reading.masked !== undefined) fs.writeFileSync(path, reading.masked);
  throw new Error(reading.reason);
}

/** Sorted, and without links to data sets, as the node lists them. */
function namesIn(directory: string, { data }: Manifest): readonly string[] {
  const dataRoot = dataRootOf(data?.map(({ target }) => target));
  const isData = (entry: fs.Dirent): boolean =>
    dataRoot !== undefined &&
    entry.isSymbolicLink() &&
    isDataLink(fs.readlinkSync(`${directory}/${entry.name}`), dataRoot);
  const entries = fs.readdirSync(directory, { withFileTypes: true });
  return entries.flatMap((entry) => (isData(entry) ? [] : entry.name)).toSorted();
}

/**
 * The paths of the outputs, and of what they link to. The node packs those of all items at once, so
 * a file that it would refuse must fail its own item here.
 */
async function findOutputs(directory: string, manifest: Manifest): Promise<Outputs> {
  if (manifest.outputs.length === 0) return noOutputs;
  const { entries, unmatched } = await selectOutputs(manifest.outputs, {
    names: async (path) => namesIn(`${directory}/${path}`, manifest),
    isDirectory: async (path) => fs.lstatSync(`${directory}/${path}`).isDirectory(),
  });
  const missing = unmatched.filter((pattern) => !manifest.optionalOutputs.includes(pattern));
  if (missing.length > 0) throw new Error(describeUnmatched(missing));
  const paths = new Set(entries.map(({ path }) => `${directory}/${path}`));
  let hasLinks = false;
  for (const { path } of entries) {
    const target = fs.realpathSync.native(`${directory}/${path}`);
    const found = fs.statSync(target);
    const isPackable = found.isFile() || (found.isDirectory() && paths.has(target));
    if (!isPackable || !target.startsWith(`${directory}/`))
      throw new Error(`the output ${path} is not a regular file in the item's directory`);
    paths.add(target);
    hasLinks ||= target !== `${directory}/${path}`;
  }
  return { paths: Array.from(paths, (path) => path.slice(directory.length + 1)), hasLinks };
}
