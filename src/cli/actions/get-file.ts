import { lstatSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join, posix } from "node:path";

import { whyUnsavable, withSlashes } from "../../archive/local-name.ts";
import type { Client } from "../../client/client.ts";
import { resuming, withProgress } from "../../client/files/fetch.ts";
import { saveFile } from "../../client/files/save-archive.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { unshownName } from "../../core/file-name.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { endWithoutReaders, print } from "../terminal/terminal.ts";
import { reportLosses } from "./print-output.ts";
import { untilStopped } from "./save.ts";
import { createObserver } from "./transfer-progress.ts";

interface Wanted {
  readonly file: string;
  readonly output?: string | undefined;
  readonly attempt: number | undefined;
}

/**
 * Downloads one file of a task, and returns where it was saved, or undefined if it was printed.
 * Overwrites a file only if `output` names it.
 */
export async function getFile(
  client: Client,
  id: string,
  { file, output, attempt }: Wanted,
): Promise<string | undefined> {
  const path = posix.normalize(withSlashes(file));
  if (path === "." || path.startsWith("/") || path.split("/").includes("..")) {
    throw invalidFlag("--file", file, "use the path of a file inside the task's directory");
  }
  const observer = createObserver(path);
  let sizeBytes = 0;
  async function ask(): Promise<AsyncIterable<Uint8Array>> {
    const bytes = await client
      .resultFile(id, path, attempt)
      .catch((error: unknown) => {
        // Arguments are decoded as UTF-8, so other names are given as a listing shows them.
        const isUnknown = error instanceof BlanketError && error.code === "FILE_UNKNOWN";
        if (!isUnknown || unshownName(path) === path) throw error;
        return client.resultFile(id, unshownName(path), attempt);
      })
      .catch((error: unknown) => {
        throw withCommandHint(error, id, attempt);
      });
    sizeBytes = bytes?.sizeBytes ?? 0;
    reportLosses(bytes?.losses ?? []);
    if (bytes !== undefined) return resuming(bytes, sizeBytes, bytes.rest, observer);
    const advice = `that is a directory; download all files with \`blanket get ${shortId(id)}\``;
    throw invalidFlag("--file", file, advice);
  }
  if (output === "-") {
    endWithoutReaders();
    for await (const chunk of await ask()) await print(chunk);
    return undefined;
  }
  const place = placeOf(posix.basename(path), output);
  if (isStream(place)) {
    await writeFile(place, await ask(), { flag: "a" });
    return undefined;
  }
  const withBar = async () =>
    withProgress({ bytes: await ask(), tarBytes: undefined, sizeBytes }, observer);
  await untilStopped(client, () => saveFile(withBar, place, "-o").finally(observer.end));
  return place;
}

/** The node's own hint names a REST path. */
function withCommandHint(error: unknown, id: string, attempt: number | undefined): unknown {
  if (!(error instanceof BlanketError) || error.code !== "FILE_UNKNOWN") return error;
  const task = `${shortId(id)}${attempt === undefined ? "" : ` --attempt ${attempt}`}`;
  const message = error.message.replace(
    `\`/results/${id}/\``,
    `\`blanket get ${task} - | tar tz\``,
  );
  return new BlanketError(error.code, message, error.details, error);
}

function placeOf(name: string, output = "."): string {
  if (!output.endsWith("/") && !existing(statSync, output)?.isDirectory()) return output;
  const why = whyUnsavable(name);
  if (why !== undefined) throw invalidFlag("--file", name, `${why}; choose another with -o FILE`);
  const place = join(output, name);
  if (existing(lstatSync, place) === undefined) return place;
  throw invalidFlag("--file", name, `${place} exists; pass -o ${place} to replace it`);
}

/** A device or a pipe, such as /dev/null or /dev/stdout, must be written to and not replaced. */
function isStream(place: string): boolean {
  return place.startsWith("/dev/std") || existing(statSync, place)?.isFile() === false;
}

/** Any problem with the path is reported when the file is created. */
function existing(stat: typeof statSync, path: string) {
  return orUndefined(() => stat(path));
}
