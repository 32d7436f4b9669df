import { loadType } from "../../src/config/task-type/load-type.ts";
import { parseTaskType } from "../../src/contract/task-type/file.ts";
import type { TypeEntry } from "../../src/core/task-type/type-entry.ts";
import type { Types } from "../../src/ports/types.ts";
import { hookTable } from "../support/hooks.ts";
import { type Workflow, workflowNames, workflows } from "./workflows.ts";

/** Type files of the simulation, as their TOML reads. What a command does its task says. */
const documents = {
  plain: { command: "true" },
  picky: { command: "true", tags: ["rare"] },
  stubborn: {
    command: "true",
    retry: { attempts: 3, backoff: "constant", delay: "5s", jitter: 50 },
  },
  hasty: { command: "true", timeout: "3s", kill_grace: "1s" },
  again: { command: "true", on_lost: "rerun" },
  forget: { command: "true", on_lost: "skip" },
} as const;

const cleanup = { command: "true" };

/** Only some modes and tests have these, so that the seeds of the others stay as they are. */
const withCleanup = {
  tidy: { ...documents.stubborn, cleanup },
  "tidy-again": { ...documents.again, cleanup },
  "tidy-forget": { ...documents.forget, cleanup },
  "tidy-late": { ...documents.stubborn, cleanup: { ...cleanup, from_checkpoint: true } },
} as const;

/** The types whose every failed attempt is cleaned up. */
export const cleanupTypes = ["tidy", "tidy-again", "tidy-forget"] as const;

const shared = { pool: "shared", limit: 3 };
const single = { pool: "single", limit: 1 };

/** Types with `[concurrency]`, which only the mode `pools` and the stories use. */
const pooled = {
  sharing: { ...documents.plain, concurrency: shared },
  sharingLess: { ...documents.hasty, concurrency: { ...shared, limit: 2 } },
  sharingStubborn: { ...documents.stubborn, concurrency: shared },
  sharingAgain: { ...documents.again, concurrency: shared },
  single: { ...documents.plain, concurrency: single },
  singleForget: { ...documents.forget, concurrency: single },
  perProgram: { ...documents.plain, concurrency: { limit: 1, per: "EXITS" } },
  metered: { ...documents.plain, concurrency: { rate: "3/3s" } },
} as const;

export const pooledTypes = Object.keys(pooled) as readonly SimType[];

/** Each value of the hook's payload becomes a variable. */
export const hookedToml = `command = "true"${hookTable()}
variables = { TYPE = "/TYPE", ORDER = "/ORDER", RUNS_MS = "/RUNS_MS", EXITS = "/EXITS" }`;

/**
 * Only the seeds with a hook have it. users/hooks.ts applies the same text, because a node's file
 * that differs is a clash. With that file, its tasks still run after the type's record is lost.
 */
const hooked = loadType("hooked", Buffer.from(hookedToml)).document;

export const madePath = "/made";

/** users/latecomer.ts applies it. */
export const makerToml = `retention = { success = "1h", error = "1h" }
steps.make = { command = "true", creates = "${madePath}", timeout = "5s" }`;

/** It is submitted only after the faults, so no node has fenced it off. */
const contested = documents.plain;

/** Types with a driver, which only the tests of drivers use. */
const driven = {
  boxed: { command: "true", container: { image: "alpine", network: "none" }, cleanup },
  batched: { command: "true", driver: "slurm", slurm: { partition: "short", account: "lab" } },
  mixed: {
    steps: {
      here: { command: "true" },
      inside: { command: "true", container: { image: "alpine" } },
      there: { command: "true", driver: "slurm", resources: { fpga: 1 } },
      typed: { type: "plain", container: { image: "debian" } },
    },
  },
} as const;

export const drivenTypes = Object.keys(driven) as readonly SimType[];

/** The name of a type that some node has. */
export type SimType =
  | keyof typeof documents
  | keyof typeof pooled
  | keyof typeof driven
  | keyof typeof withCleanup
  | "hooked"
  | "contested"
  | "bash_task"
  | Workflow;

/** The types that are not workflows. */
export const simTypes = Object.keys(documents) as readonly SimType[];

const entries: ReadonlyMap<string, TypeEntry> = new Map(
  [
    ...simTypes,
    ...pooledTypes,
    ...drivenTypes,
    ...workflowNames,
    ...cleanupTypes,
    "tidy-late" as const,
    "hooked" as const,
    "contested" as const,
    "bash_task" as const,
  ].map((name) => [name, read(name)]),
);

function read(name: SimType): TypeEntry {
  const all = { ...documents, ...pooled, ...driven, ...workflows, ...withCleanup };
  const document = { ...all, hooked, contested, bash_task: documents.plain }[name];
  const reading = parseTaskType(name, document);
  if (reading.kind === "problems") throw new Error(JSON.stringify(reading.problems));
  const configFile = `/types/${name}.toml`;
  return {
    name,
    configFile,
    digest: name,
    loadedAt: 0,
    document,
    type: reading.type,
    problems: [],
  };
}

/** What the judge has to know of a type: who may be started how often. */
export function typeOf(name: string) {
  const type = entries.get(name)?.type;
  if (type === undefined) throw new Error(`the simulation has no type ${name}`);
  return type;
}

/** The Types port of a node that has these. */
export function createSimTypes(names: readonly SimType[]): Types {
  const here = new Map(names.map((name) => [name as string, entries.get(name)]));
  const all = [...here.values()].filter((entry) => entry !== undefined);
  return {
    directories: [],
    lookup: (name) => here.get(name),
    all: () => all,
    names: () => names,
    parse: (name, text, format) => loadType(name, Buffer.from(text), format),
  };
}
