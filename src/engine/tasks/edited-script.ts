// A task keeps the options that its job script asked for at submission. A script that is no upload
// may have been edited since. @see docs/job-scripts-reference.md#which-lines-count

import { runsAs } from "../../core/access/person.ts";
import { type BatchSystem, jobScriptVariable, jobSystemOf } from "../../core/driver/batch.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { markOf } from "../../core/job-script/apply.ts";
import { scriptsRunBy } from "../../core/job-script/find.ts";
import { readJobScript } from "../../core/job-script/read.ts";
import { limits } from "../../core/limits.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { scriptVariable } from "../../core/task-type/command-variables.ts";
import { prefixOf, firstDirective } from "../../core/task-type/directives.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Prepared, StartHook } from "../execution/start-hooks.ts";

type Ports = Pick<EnginePorts, "accounts" | "files">;

/** Refuses to start a job script whose directives are not those that its task was given. */
export function createEditedScriptHook(ports: Ports): StartHook {
  return ({ task, request }) => {
    const { spec } = task.working.decided;
    const system = jobSystemOf(spec.environment);
    if (system === undefined) return undefined;
    const scripts = scriptsRunBy(spec.environment[scriptVariable] ?? "");
    // The directives may be those of an upload, which an edit or a retry compares.
    const hasUpload = scripts.some(
      ({ path, isUpload }) => isUpload || !(spec.cwd || /^[/~]/.test(path)),
    );
    if (hasUpload || scripts.length === 0) return undefined;
    const paths = scripts.map(({ path }) => (/^[/~]/.test(path) ? path : `${spec.cwd}/${path}`));
    return check(ports, spec, system, { paths, home: request.environment["HOME"] });
  };
}

async function check(
  ports: Ports,
  spec: TaskSpec,
  system: BatchSystem,
  { paths, home }: { readonly paths: readonly string[]; readonly home: string | undefined },
): Promise<Prepared> {
  function isAsSubmitted(text: string): boolean {
    const script = orUndefined(() => readJobScript(text, system));
    return script !== undefined && markOf(script) === spec.environment[jobScriptVariable];
  }
  if (isAsSubmitted(spec.environment[scriptVariable] ?? "")) return { kind: "ready" };
  let edited: string | undefined;
  for (const path of paths) {
    let text: string;
    try {
      text = await readAsTask(ports, spec, path, home);
    } catch (error) {
      if (error instanceof BlanketError) return { kind: "incomplete" };
      throw error;
    }
    if (isAsSubmitted(text)) return { kind: "ready" };
    if (firstDirective(text) !== undefined) edited ??= path;
  }
  if (edited === undefined) return { kind: "ready" };
  const reason = `the ${prefixOf[system]} lines of ${edited} have changed, but only a new task reads them; submit the script again, or use \`schedule add --replace\`.`;
  return { kind: "failed", reason };
}

/** Empty if the task's user cannot read it. @throws STORE_UNAVAILABLE */
async function readAsTask({ accounts, files }: Ports, spec: TaskSpec, given: string, home = "") {
  const name = runsAs(spec);
  const account = name === undefined ? undefined : await accounts?.find(name);
  const path = given.replace(/^~(?=\/)/, () => account?.home ?? home);
  if (!path.startsWith("/")) return "";
  const text = await (accounts
    ? accounts.readStart(name, path, limits.jobScriptBytesMax)
    : files.readStart(path, limits.jobScriptBytesMax));
  // As the client does, for a script with binary data at its end.
  return text.replace(/\0.*/s, "");
}
