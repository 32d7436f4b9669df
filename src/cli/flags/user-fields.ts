import { resolve } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import type { UserFieldsBody } from "../../contract/rest/user-fields.ts";
import { limits } from "../../core/limits.ts";
import { readGpuMemory, readGpuModels } from "../../core/resources/gpu-options.ts";
import { oomPolicies, type OomPolicy } from "../../core/resources/oom-policy.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { OnLost, RestFieldName } from "../../core/spec/user-fields.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";
import { invalidFlag, readList, readWholeNumber, refuseFlags, usage } from "./read-flag.ts";
import { readDurationFlag, resolveTimeFlag } from "./read-time.ts";
import { readResourceFlags, resourceFlags } from "./resource-flags.ts";

/** The flags for a task's options, shared by the commands that create or change a task. */
export const userFieldFlags = {
  name: { kind: "text", value: "NAME", summary: "Name the task." },
  label: {
    kind: "texts",
    value: "KEY=VALUE",
    summary: "Set a label to find the task by; repeatable.",
  },
  priority: { kind: "text", value: "N", summary: "Tasks with a higher priority start first." },
  in: { kind: "text", value: "TIME", summary: "Delay the start by this duration, such as 10m." },
  at: {
    kind: "text",
    value: "TIME",
    summary: "Delay the start until this time, such as 17:00, 'tomorrow 9:00' or 2027-01-05.",
  },
  expires: {
    kind: "text",
    value: "TIME",
    summary: "Give up if the task has not started by this time, or within this duration.",
  },
  timeout: {
    kind: "text",
    value: "DURATION",
    summary:
      "Stop the task after this long, such as 90m; 0 means never. Overrides the type's timeout.",
  },
  "kill-grace": {
    kind: "text",
    value: "DURATION",
    summary:
      "When the task is stopped, wait this long between SIGTERM and SIGKILL, such as 2m. Overrides the type's.",
  },
  checkpoint: {
    kind: "texts",
    value: "PATH",
    summary:
      "If an attempt does not succeed, save this file, directory or glob for the next attempt or a retry; repeatable. Pass '' for none.",
  },
  data: {
    kind: "texts",
    value: "NAME[@VERSION][:PATH]",
    summary:
      "Read this data set at PATH, which defaults to NAME, or through a variable such as $BLANKET_DATA_CATS; repeatable. Pass '' to drop the others.",
  },
  pool: {
    kind: "text",
    value: "POOL",
    summary: "Count the task against the cluster-wide limit of this pool; see `blanket ls pools`.",
  },
  retries: { kind: "text", value: "N", summary: "Retry a failed attempt up to N times." },
  ...resourceFlags,
  "gpu-memory": {
    kind: "text",
    value: "SIZE",
    summary: "Use a GPU with at least this much memory, such as 20GB. Implies one GPU.",
  },
  "gpu-model": {
    kind: "texts",
    value: "MODELS",
    summary:
      "Use a GPU of one of these models, such as h100,l40s. Implies one GPU. Pass '' for any.",
  },
  preemptible: {
    kind: "switch",
    summary:
      "Let ordinary tasks take its place, and exempt it from gpus_per_owner. It must be safe to start again.",
  },
  "no-preemptible": {
    kind: "switch",
    summary: "Never preempt the task, even if its type allows it.",
  },
  "oom-policy": {
    kind: "text",
    value: "kill|continue",
    summary:
      "At the --memory limit, kill the task, or only its largest process and continue. Default: kill, but continue with `run -i`.",
  },
  image: {
    kind: "text",
    value: "IMAGE",
    summary: "Run in a container of this image, such as python:3.12.",
  },
  driver: {
    kind: "text",
    value: "NAME",
    summary:
      "Run with this driver: local, container, podman, docker, apptainer, slurm, pbs, sge or a plug-in's name.",
  },
  "driver-option": {
    kind: "texts",
    value: "KEY=VALUE",
    summary: "Set an option of the driver, such as partition=long; repeatable.",
  },
  "on-lost": {
    kind: "text",
    value: "hold|rerun|skip",
    summary:
      "What to do if the task's node is lost. Use rerun only if the command is safe to run twice.",
  },
  cwd: {
    kind: "text",
    value: "DIR",
    summary: "Run in this directory, on a node that has it, instead of in the task's own.",
  },
  stdin: {
    kind: "switch",
    summary:
      "Read stdin to its end, and send it as the task's input. Without this flag, stdin is not read.",
  },
  tty: {
    kind: "switch",
    summary: "Run the command on a pseudo-terminal, so that it does not buffer its output.",
  },
  "no-tty": { kind: "switch", summary: "Use no pseudo-terminal, even if the type asks for one." },
  expose: {
    kind: "texts",
    value: "NAME[=PORT][:shared]",
    summary:
      "Give the task a free port, or this one, in $PORT_NAME; repeatable. With :shared, colleagues can reach it. Pass '' for none. See `blanket forward`.",
  },
  output: {
    kind: "texts",
    value: "GLOB",
    summary:
      "Pass these files to dependent tasks, instead of the type's outputs; repeatable. Pass '' for none.",
  },
  notify: {
    kind: "texts",
    value: "CHANNELS",
    summary:
      "Send messages to these channels of the nodes' config, instead of the type's. Pass '' for none.",
  },
  "notify-on": {
    kind: "texts",
    value: "TRIGGERS",
    summary:
      "The events to send: success, failure, recovery, lost, missed, overdue, approval, output. Default: failure, recovery, lost, missed, approval.",
  },
  "notify-overdue": {
    kind: "text",
    value: "DURATION",
    summary: "Also send a message if the task waits or runs longer than this.",
  },
  "notify-after-failures": {
    kind: "text",
    value: "N",
    summary: "Send a failure only from this many in a row.",
  },
} as const satisfies FlagTable;

/** The upload that `--stdin` makes. */
export const stdinFile = "blanket.stdin";

type Flags = GivenFlags<typeof userFieldFlags>;

/** Every option needs a reader, so none can be left without a flag. Undefined means not given. */
const readers: {
  readonly [Name in RestFieldName]: (flags: Flags, now: number) => UserFieldsBody[Name] | undefined;
} = {
  name: ({ name }) => name,
  labels: ({ label }) => label && readPairs("--label", label),
  priority: ({ priority }) =>
    ifGiven(priority, (text) => readWholeNumber("--priority", text, -1_000_000_000, 1_000_000_000)),
  notBefore: (flags, now) => readStart(flags.in, flags.at, now),
  expires: ({ expires }, now) => ifGiven(expires, (text) => readExpiry(text, now)),
  timeout: ({ timeout }) => ifGiven(timeout, (text) => readDurationFlag("--timeout", text) / 1_000),
  killGrace: (flags) =>
    ifGiven(flags["kill-grace"], (text) => readDurationFlag("--kill-grace", text) / 1_000),
  checkpointPaths: ({ checkpoint }) => checkpoint && readGlobs(checkpoint),
  data: ({ data }) => data,
  onLost: (flags) => ifGiven(flags["on-lost"], readOnLost),
  retries: ({ retries }) =>
    ifGiven(retries, (text) => readWholeNumber("--retries", text, 0, limits.attemptsMax - 1)),
  // No directory of a Windows machine is on a node.
  cwd: ({ cwd }) =>
    ifGiven(cwd, (text) => (text === "" || process.platform === "win32" ? text : resolve(text))),
  stdin: ({ stdin }) => (stdin === true ? stdinFile : undefined),
  tty: (flags) => readOnOrOff(flags, "tty"),
  // Only `run` has their flags, because it must also attach.
  interactive: () => undefined,
  here: () => undefined,
  ports: ({ expose }) => expose && readList(expose),
  notify: readNotifyFlags,
  resources: readResourceFlags,
  oomPolicy: (flags) => ifGiven(flags["oom-policy"], readOomPolicy),
  gpuMemory: (flags) =>
    ifGiven(flags["gpu-memory"], (text) => readGpuMemory(text, refusing("--gpu-memory", text))),
  gpuModel: ({ "gpu-model": given }) =>
    given && readGpuModels(given, refusing("--gpu-model", given.join())),
  preemptible: (flags) => readOnOrOff(flags, "preemptible"),
  pool: ({ pool }) => pool,
  driver: ({ driver }) => driver,
  image: ({ image }) => image,
  driverOptions: ({ "driver-option": given }) => given && readPairs("--driver-option", given),
  outputs: ({ output }) => output && readGlobs(output),
};

/** Returns the request fields for the flags that were given. @throws COMMAND_INVALID */
export function readUserFields(flags: Flags, now: number): UserFieldsBody {
  const fields = Object.entries(readers).map(([name, read]) => [name, read(flags, now)] as const);
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

function ifGiven<T>(text: string | undefined, read: (text: string) => T): T | undefined {
  return text === undefined ? undefined : read(text);
}

function readGlobs(texts: readonly string[]): readonly string[] {
  return texts.filter((glob) => glob !== "").map((glob) => withSlashes(glob));
}

function readPairs(flag: string, texts: readonly string[]): Record<string, string> {
  const pairs = texts.map((text) => {
    const equals = text.indexOf("=");
    if (equals <= 0) throw invalidFlag(flag, text, "use KEY=VALUE");
    return [text.slice(0, equals), text.slice(equals + 1)] as const;
  });
  return Object.fromEntries(pairs);
}

function readOnLost(text: string): OnLost {
  const choice = (["hold", "rerun", "skip"] as const).find((word) => word === text.toLowerCase());
  if (choice === undefined) throw invalidFlag("--on-lost", text, "use hold, rerun or skip");
  return choice;
}

function readOomPolicy(text: string): OomPolicy {
  const choice = oomPolicies.find((word) => word === text.toLowerCase());
  if (choice === undefined) throw invalidFlag("--oom-policy", text, "use kill or continue");
  return choice;
}

function refusing(flag: string, text: string) {
  return (advice: string): never => {
    throw invalidFlag(flag, text, advice);
  };
}

/** An option that a type can switch on needs a flag that switches it off. */
function readOnOrOff(flags: Flags, name: "preemptible" | "tty"): boolean | undefined {
  const isOn = flags[name];
  const isOff = flags[`no-${name}`];
  if (isOn && isOff) throw usage(`--${name} and --no-${name} cannot be used together.`);
  return isOff ? false : isOn || undefined;
}

function readNotifyFlags(flags: Flags): UserFieldsBody["notify"] {
  const {
    notify,
    "notify-on": on,
    "notify-overdue": overdue,
    "notify-after-failures": count,
  } = flags;
  if (notify === undefined) {
    refuseFlags(
      flags,
      ["notify-on", "notify-overdue", "notify-after-failures"],
      "needs a channel; add --notify CHANNEL",
    );
    return undefined;
  }
  return {
    ...(on === undefined ? {} : { on: readList(on) }),
    to: readList(notify),
    ...(count !== undefined && {
      afterFailures: readWholeNumber("--notify-after-failures", count, 1, 1_000_000),
    }),
    ...(overdue === undefined
      ? {}
      : { overdue: readDurationFlag("--notify-overdue", overdue) / 1_000 }),
  };
}

function readExpiry(text: string, now: number): string {
  const time = resolveTimeFlag("--expires", text, { now, direction: "future" });
  if (time === 0) throw invalidFlag("--expires", text, "omit the flag if the task never expires");
  return rfc3339(time);
}

/**
 * Returns the earliest start time in RFC 3339, from `--in` (a delay) or `--at` (a time).
 *
 * @throws COMMAND_INVALID
 */
export function readStart(
  delay: string | undefined,
  at: string | undefined,
  now: number,
): string | undefined {
  if (delay !== undefined && at !== undefined) {
    throw usage("--in and --at cannot be used together.");
  }
  if (delay !== undefined) return rfc3339(now + readDurationFlag("--in", delay));
  if (at === undefined) return undefined;
  return rfc3339(resolveTimeFlag("--at", at, { now, direction: "future" }));
}
