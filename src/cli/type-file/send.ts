// Reads the file of `submit ./flow.toml`, and uploads it with its included files.

import { createHash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import { Readable } from "node:stream";

import { type BundlePart, bundleFiles } from "../../archive/bundle.ts";
import { timetable } from "../../calendar/calendar.ts";
import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import {
  assertShellCanRead,
  includedScripts,
  lineEndingsWarning,
} from "../../client/uploads/line-endings.ts";
import { commitOfAll, withCommits } from "../../client/uploads/upload-commits.ts";
import type { Placement } from "../../config/task-type/match-includes.ts";
import { isMisnamed } from "../../config/task-type/type-file-name.ts";
import { whyNotAType } from "../../config/task-type/type-format.ts";
import { readTypeSource, type TypeSource } from "../../config/task-type/type-source.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { typeWarnings } from "../../core/group/type-warnings.ts";
import { shellWord } from "../../core/shell-word.ts";
import {
  submittedFilePath,
  submittedIncludesDirectory,
  submittedTypeName,
} from "../../core/spec/submitted-file.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import { harmless } from "../../present/harmless.ts";
import { sendMissing } from "../apply/requests.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { say, sayWarnings } from "../terminal/terminal.ts";
import { validateSource } from "../validate/validate-files.ts";
import { submittedIncludes } from "./includes.ts";
import { hasTypeExtension, scriptAdvice, stemFor } from "./names.ts";
import { rememberFile } from "./resend.ts";

export interface TypeFile {
  readonly fields: { readonly type: string; readonly uploads: readonly Upload[] };
  readonly source: TypeSource;
  readonly includes: Placement;
  /** Adds advice to a node's refusal. */
  explain(error: unknown): unknown;
}

export function readSource(path: string): TypeSource {
  return readTypeSource(path, timetable, stemFor(path));
}

/** @throws TYPE_UNKNOWN, TYPE_INVALID, FILE_UNKNOWN */
export async function sendTypeFile(client: Client, path: string): Promise<TypeFile> {
  const source = checkedSource(path);
  const { includes, warnings } = await submittedIncludes(source);
  const scripts = includedScripts(includes);
  assertShellCanRead(scripts, source.toml);
  sayWarnings([typeWarnings(source), warnings, lineEndingsWarning(scripts) ?? []].flat());
  const included = (await bundleFiles(includes)).map((part) => ({
    ...part,
    path: posix.join(submittedIncludesDirectory, part.path),
  }));
  const parts = [partOf(source.toml), ...included];
  const explain = (error: unknown) => explained(error, path);
  const [{ keepsGit }, git] = await Promise.all([
    sendMissing(client, parts),
    commitOfAll([path, ...includes.values()], {
      onNotice: ({ message }) => sayWarnings([message]),
    }),
  ]);
  const listed = parts.map(({ read: _read, sizeBytes: _size, ...upload }) => upload);
  const uploads = keepsGit ? withCommits(listed, new Map([[submittedFilePath, git]])) : listed;
  const type = submittedTypeName(source.name);
  rememberFile(type, source);
  return { fields: { type, uploads }, source, includes, explain };
}

function checkedSource(path: string): TypeSource {
  const why = whyNoTypeFile(path);
  if (why !== undefined) throw new BlanketError("TYPE_UNKNOWN", `${path} ${why}`, { type: path });
  const source = readSource(path);
  const { problems } = validateSource(source);
  if (problems.length === 0) return source;
  for (const problem of problems) say(harmless(placedProblem(path, problem)));
  const message = `nothing was submitted, because ${path} is invalid.`;
  throw new BlanketError("TYPE_INVALID", message, { problems });
}

function whyNoTypeFile(path: string): string | undefined {
  const inside = typeFilesIn(path);
  if (inside !== undefined)
    return `is a directory; name one file, such as ${shellWord(join(path, inside[0] ?? "flow.toml"))}.`;
  if (!existsSync(path)) {
    const name = hasTypeExtension(path) ? basename(path) : `${basename(path)}.toml`;
    const others = typeFilesIn(dirname(path)) ?? [];
    const meant = didYouMean(basename(path), others) ?? didYouMean(name, others);
    return meant ? `does not exist; did you mean ${dirname(path)}/${meant}?` : "does not exist.";
  }
  if (hasTypeExtension(path))
    return whyNotAType(path) && `has neither command nor steps. ${scriptAdvice(path)}`;
  const problem = "is not a task type's file, which is named NAME.toml, NAME.json or NAME.msgpack.";
  const mayBeScript = isLocalFile(path) && !isMisnamed(basename(path));
  return mayBeScript ? `${problem} ${scriptAdvice(path)}` : problem;
}

function typeFilesIn(directory: string): readonly string[] | undefined {
  return orUndefined(() => readdirSync(directory))?.filter(hasTypeExtension);
}

function partOf(toml: string): BundlePart {
  const bytes = Buffer.from(toml);
  return {
    path: submittedFilePath,
    sha256: createHash("sha256").update(bytes).digest("hex"),
    sizeBytes: bytes.length,
    read: () => Readable.from([bytes]),
  };
}

function explained(error: unknown, path: string): unknown {
  if (!(error instanceof BlanketError)) return error;
  const { code, details } = error;
  const sibling = join(dirname(path), `${String(details["type"])}.toml`);
  if (code !== "TYPE_UNKNOWN" || !isLocalFile(sibling)) return error;
  const message = `a step of ${path} has the type ${String(details["type"])}, which is not stored, and a step cannot run another file; copy its keys into the step, or have an admin run \`blanket apply ${shellWord(sibling)}\`.`;
  return new BlanketError(code, message, details, error);
}
