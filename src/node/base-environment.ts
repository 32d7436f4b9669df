import { fileURLToPath } from "node:url";

import { isGpuVariable } from "../core/resources/gpu-mask.ts";

/** Variables that every task inherits from the node. See docs/config.md. */
const passed = [
  "PATH",
  "LD_LIBRARY_PATH",
  "HOME",
  "USER",
  "LOGNAME",
  "SHELL",
  "LANG",
  "LC_*",
  "TZ",
  "TMPDIR",
];

/** The same relative path works from `src` and `dist`. */
const launcherDirectory = fileURLToPath(new URL("../../bin", import.meta.url));
/** Used if the node has no PATH. */
export const pathDefault = "/usr/local/bin:/usr/bin:/bin";

/**
 * Filters the environment by an allowlist, so that the node's secrets never reach a task by
 * accident. A trailing `*` matches any suffix. The directory of `blanket` is appended to PATH, so
 * tasks can run it however the node was started.
 */
export function baseEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  more: readonly string[],
  taskUser?: { readonly name: string; readonly home: string },
): Readonly<Record<string, string>> {
  const patterns = [...passed, ...more];
  const entries: [string, string][] = [];
  for (const [name, value] of Object.entries(environment)) {
    // Jobs on other machines get these variables too. Local tasks get the GPU mask in any case.
    if (isGpuVariable(name)) continue;
    if (value !== undefined && patterns.some((pattern) => matches(name, pattern))) {
      entries.push([name, value]);
    }
  }
  const PATH = `${environment["PATH"] || pathDefault}:${launcherDirectory}`;
  const identity = taskUser && { HOME: taskUser.home, USER: taskUser.name, LOGNAME: taskUser.name };
  return { ...Object.fromEntries(entries), PATH, ...identity };
}

function matches(name: string, pattern: string): boolean {
  return pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}
