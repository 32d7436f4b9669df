import { joinChunks } from "../../core/bytes.ts";
import type { TaskId } from "../../core/ids.ts";
import { failureName } from "../../core/task-type/shell-traps.ts";
import {
  failureBytesMax,
  type LiveFailure,
  readFailure,
  type ShellFailure,
  unwrittenFailure,
} from "../../core/task/shell-verdict.ts";
import type { ResultFile } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";

/** The first failure that an attempt's shell has reported. Most have none, which costs one look. */
export async function readShellFailure(
  { files }: Pick<EnginePorts, "files">,
  id: TaskId,
  attempt: number,
): Promise<ShellFailure | undefined> {
  if (!files.hasFile(id, failureName, attempt)) return undefined;
  const file = await files.open(id, failureName, attempt);
  if (file?.kind !== "file") return undefined;
  return readFailure(new TextDecoder().decode(await readStart(file, failureBytesMax)));
}

/** For an attempt that still runs, whose shell may be about to write its report. Never rejects. */
export async function liveFailure(
  ports: Pick<EnginePorts, "files" | "log">,
  id: TaskId,
  attempt: number,
): Promise<LiveFailure | undefined> {
  const failure = await readShellFailure(ports, id, attempt).catch((error: unknown) =>
    ports.log.debug("could not read a shell's report", { task: id, error }),
  );
  return failure && failure !== unwrittenFailure ? { attempt, text: failure.text } : undefined;
}

/** Returns more than `bytesMax` if the file has more, but does not read all of it. */
export async function readStart(file: ResultFile, bytesMax: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of file.read()) {
    chunks.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) break;
  }
  return joinChunks(chunks);
}
