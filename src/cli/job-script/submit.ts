// `blanket submit ./job.sh`. Like sbatch, it queues a copy of the script, so that the next edit
// does not change a job that still waits.

import { basename, isAbsolute, relative } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import type { Client } from "../../client/client.ts";
import { lineEndingsWarning } from "../../client/uploads/line-endings.ts";
import { readUploads } from "../../client/uploads/upload-word.ts";
import { BlanketError } from "../../core/errors.ts";
import { ownDirectory } from "../../core/job-script/find.ts";
import { readJobScript, requested } from "../../core/job-script/read.ts";
import { shellWord } from "../../core/shell-word.ts";
import { interpreterOf } from "../../core/task-type/shebang.ts";
import { submitAndReport } from "../actions/submit.ts";
import { sealedFields } from "../enter/own-environment.ts";
import { usage } from "../flags/read-flag.ts";
import { readNewTask } from "../flags/task-flags.ts";
import { readGroupFields } from "../groups/flags.ts";
import { withScriptFlags } from "./flags.ts";
import type { LocalJobScript } from "./words.ts";

type Flags = Parameters<typeof submitAndReport>[2] &
  Parameters<typeof readNewTask>[0] & { readonly "dry-run"?: boolean | undefined };

export async function submitJobScript(
  client: Client,
  local: LocalJobScript,
  given: Flags,
): Promise<void> {
  const { path, text } = local;
  const script = readJobScript(text, given.driver);
  if (script === undefined)
    throw usage(`${path} has no directives of its own; use \`blanket run\`.`);
  const problem = lineEndingsWarning([{ path, isExecutable: true }]);
  if (problem !== undefined) throw new BlanketError("UPLOAD_INVALID", problem);

  const { here: _here, ...flags } = withScriptFlags(given, text);
  const destination = destinationOf(path);
  const shell = requested(script, "shell");
  const interpreter = shell === undefined ? (interpreterOf(text)?.argv ?? ["bash"]) : [shell];
  const copy = `${ownDirectory}/${shellWord(destination)}`;
  const words = [...interpreter.map(shellWord), copy, ...local.rest.map(shellWord)];
  const fields = { ...readNewTask(flags), ...readGroupFields(flags) };
  const task = {
    ...(await placeOf(given, fields.cwd)),
    ...(requested(script, "name") === undefined && { name: basename(path) }),
    ...fields,
    type: "bash_task",
    environment: { ...fields.environment, DEFAULT_COMMAND: words.join(" ") },
    jobScript: text,
  };
  const others = (flags.file ?? []).filter((word) =>
    readUploads([word]).every((upload) => upload.destination !== destination),
  );
  const withCopy = { ...flags, file: [...others, `${path}:${destination}`] };
  if (!flags["dry-run"]) return submitAndReport(client, task, withCopy);
  await (await import("../groups/preview.ts")).previewAndReport(client, task, withCopy);
  const { planJob, sayOptions } = await import("./preview.ts");
  if (!flags.json) sayOptions(planJob(task, flags.each));
}

async function placeOf({ here, file }: Flags, cwd: string | undefined) {
  // Uploads are for nodes that do not share this directory.
  return here || file === undefined ? sealedFields(cwd) : {};
}

/** Where `-f .` would put it. */
function destinationOf(path: string): string {
  const inner = withSlashes(relative(".", path));
  return inner.startsWith("../") || isAbsolute(inner) ? basename(path) : inner;
}
