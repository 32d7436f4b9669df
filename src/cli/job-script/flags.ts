// What `run` and `submit` must know of a job script before they read their other flags.

import { ignoresDirectives, jobScriptVariable } from "../../core/driver/batch.ts";
import { type JobScript, readJobScript, requested } from "../../core/job-script/read.ts";
import { submitDirectoryVariable } from "../../core/job-script/variables.ts";
import type { GroupFlags } from "../groups/flags.ts";

type Flags = GroupFlags & {
  readonly driver?: string | undefined;
  readonly env?: readonly string[] | undefined;
};

/** Adds the flags that the script implies. @throws FIELD_INVALID */
export function withScriptFlags<T extends Flags>(flags: T, text: string): T {
  if (flags.env?.includes(`${jobScriptVariable}=${ignoresDirectives}`)) return flags;
  const script = readJobScript(text, flags.driver);
  if (script === undefined) return flags;
  return { ...flags, ...arrayFlags(script, flags), ...directoryFlags(script, flags) };
}

/** With these, flags such as `--max-parallel` work. */
function arrayFlags(script: JobScript, flags: Flags) {
  const range = requested(script, "range");
  const items = flags.array ?? flags.matrix ?? flags.each;
  // The node refuses a gang.
  if (range === undefined || items !== undefined || flags["on-every-node"] || flags.gang) return {};
  const limit = requested(script, "maxParallel");
  return { array: range, "max-parallel": flags["max-parallel"] ?? limit?.toString() };
}

/** A script that asks for another directory may still read files in this one. */
function directoryFlags(script: JobScript, { cwd, env = [] }: Flags) {
  if (cwd === undefined || requested(script, "directory") === undefined) return {};
  return { env: [`${submitDirectoryVariable(script.system)}=${process.cwd()}`, ...env] };
}
