// What `run` and `submit` must know of a job script before they read their other flags.

import { readJobScript, requested } from "../../core/job-script/read.ts";
import { ignoresDirectives, jobScriptVariable } from "../../core/job-script/variables.ts";
import type { GroupFlags } from "../groups/flags.ts";

type Flags = GroupFlags & {
  readonly driver?: string | undefined;
  readonly env?: readonly string[] | undefined;
};

/** With the script's array, flags such as `--max-parallel` work. @throws FIELD_INVALID */
export function withScriptArray<T extends Flags>(flags: T, text: string): T {
  if (flags.env?.includes(`${jobScriptVariable}=${ignoresDirectives}`)) return flags;
  const script = readJobScript(text, flags.driver);
  if (script === undefined) return flags;
  const range = requested(script, "range");
  const hasItems = flags.array ?? flags.matrix ?? flags.each ?? flags["on-every-node"];
  // The node refuses a gang.
  if (range === undefined || hasItems || flags.gang) return flags;
  const limit = requested(script, "maxParallel");
  return { ...flags, array: range, "max-parallel": flags["max-parallel"] ?? limit?.toString() };
}
