import { readFileSync } from "node:fs";

import type { Client } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { withoutDefaultThreads } from "../../core/resources/cpu-variables.ts";
import { callerText, callerVariable, softLimitsIn } from "../../core/task-type/caller-process.ts";
import {
  commandVariables,
  scriptVariable,
  typedVariable,
} from "../../core/task-type/command-variables.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { interpreterOf } from "../../core/task-type/shebang.ts";
import { refuseFlags } from "../flags/read-flag.ts";

/** The variables that `run --here` sends. @throws ENVIRONMENT_INVALID */
export function ownEnvironment(): Record<string, string> {
  const all = withoutDefaultThreads({ PATH: "/usr/bin:/bin", ...beforeLauncher(), ...process.env });
  const own = Object.entries(all).filter(([name]) => !name.startsWith("BLANKET_"));
  // Node.js decodes bytes that are not UTF-8 as this character.
  const names = own.flatMap(([name, value]) => (value.includes("\uFFFD") ? name : []));
  if (names.length > 0) {
    const message = `--here cannot send a variable that is not UTF-8; run \`unset ${names.join(" ")}\` first.`;
    throw new BlanketError("ENVIRONMENT_INVALID", message, { names });
  }
  return { ...Object.fromEntries(own), [callerVariable]: ownSettings() };
}

/** Only Linux has the file. The limits of another system would not suit a node. */
function ownSettings(): string {
  const table = orUndefined(() => readFileSync("/proc/self/limits", "utf8"));
  return callerText({
    uid: process.geteuid?.().toString(),
    umask: ownUmask().toString(8),
    ...softLimitsIn(table ?? ""),
    // Node.js has raised its own limit, so only `bin/blanket` knows the caller's.
    nofile: process.env["BLANKET_OPEN_FILES"] || undefined,
  });
}

/** @throws COMMAND_INVALID */
export function assertHereWorks(): void {
  if (process.platform !== "win32") return;
  const why = "needs a directory that the node has too, so it does not work on Windows";
  refuseFlags({ here: true }, ["here"], `${why}; send this one with \`-f . --get .\` instead`);
}

/** The fields of a task that is queued with `--here`. `cwd` is the value of `--cwd`. */
export async function sealedFields(cwd: string | undefined) {
  assertHereWorks();
  const { directoryIdVariable } = await import("../../core/placement/local-directory.ts");
  const id = { [directoryIdVariable]: await ownDirectoryId(cwd !== undefined) };
  return { cwd: process.cwd(), sealedEnvironment: { ...environmentToSeal(), ...id } };
}

/** A directory that `--cwd` names may be any node's own copy. */
export async function ownDirectoryId(isNamed: boolean): Promise<string> {
  if (isNamed) return (await import("../../core/placement/local-directory.ts")).anyDirectoryId;
  return (await import("../../config/directory-id.ts")).directoryId(".");
}

/** The variables for `--detach`, which sends them in its submission. @throws BODY_TOO_LARGE */
function environmentToSeal(): Record<string, string> {
  const environment = ownEnvironment();
  const bytes = Buffer.byteLength(JSON.stringify(environment));
  const bytesMax = limits.bodyBytesMax - limits.specBytesMax;
  if (bytes <= bytesMax) return environment;
  const [[largest] = []] = Object.entries(environment).toSorted(
    (a, b) => b[1].length - a[1].length,
  );
  const message = `your environment has ${bytesText(bytes)}, but the limit is ${bytesText(bytesMax)}; unset large variables, such as ${largest}.`;
  throw new BlanketError("BODY_TOO_LARGE", message, { bytes, bytesMax });
}

const usualUmask = 0o022;

function ownUmask(): number {
  const umask = process.umask(usualUmask);
  process.umask(umask);
  return umask;
}

/** Lets an account's command set the umask itself, because `--cwd` sends no `callerVariable`. */
export async function withOwnUmask(client: Client, variables: Environment): Promise<Environment> {
  const umask = ownUmask();
  const script = variables[scriptVariable] ?? "";
  if (umask === usualUmask || interpreterOf(script)) return variables;
  const caller = await client.whoami();
  if (caller.account === undefined) return variables;
  const typed = variables[typedVariable] ?? script;
  return commandVariables(`umask 0${umask.toString(8)}; ${script}`, typed);
}

/** dash drops exported functions, so `bin/blanket` passes on the environment that it was given. */
function beforeLauncher(): Record<string, string> {
  const descriptor = process.env["BLANKET_ENVIRON_FD"];
  if (descriptor === undefined) return {};
  const text = Buffer.from(readFileSync(Number(descriptor), "ascii"), "base64").toString();
  const entries = text.split("\0").flatMap((entry) => {
    const at = entry.indexOf("=");
    return at > 0 ? [[entry.slice(0, at), entry.slice(at + 1)]] : [];
  });
  return Object.fromEntries(entries);
}
