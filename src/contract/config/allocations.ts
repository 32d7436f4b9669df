import { Type, type Static } from "typebox";
import { Compile } from "typebox/compile";

import type { AllocationConfig } from "../../core/allocation/allocation.ts";
import { driverNameAdvice, isDriverName } from "../../core/driver/choice.ts";
import { adviseOnDuration, formatDuration, parseDuration } from "../../core/duration.ts";
import { isTable } from "../../core/input/is-table.ts";
import { limits } from "../../core/limits.ts";
import {
  idleTimeoutMsDefault,
  idleTimeoutMsMin,
  wallTimeMsMin,
} from "../../core/membership/temporary.ts";
import { readResources } from "../../core/resources/parse-resources.ts";
import { millicoresPerCpu, type Resources, sharesGpu } from "../../core/resources/resources.ts";
import { relax } from "../schema/relax.ts";
import { schemaProblems } from "../schema/schema-problems.ts";
import { described } from "./checked-table.ts";

// The `[allocations.NAME]` tables.

const wallTimeMsDefault = 4 * 3_600_000;
/** The name is the start of its nodes' names. */
const namePattern = /^[A-Za-z0-9][\w-]{0,31}$/;
const requestable = ["cpus", "memory", "gpus"];

const duration = Type.Optional(Type.Unsafe<number | string>({ type: ["number", "string"] }));
const table = Type.Optional(Type.Unsafe<Readonly<Record<string, unknown>>>({ type: "object" }));

const schema = Type.Object(
  {
    driver: Type.String(),
    driver_options: table,
    resources: table,
    wall_time: duration,
    idle_timeout: duration,
    grace: duration,
    slots: Type.Optional(Type.Integer({ minimum: 1, maximum: limits.slotsMax })),
    tags: Type.Optional(Type.Array(Type.String())),
    max_nodes: Type.Optional(Type.Integer({ minimum: 1, maximum: limits.borrowedNodesMax })),
    command: Type.Optional(Type.Array(Type.String({ holds: "path" }), { minItems: 1 })),
  },
  { additionalProperties: false },
);

export const allocationSchema = described(schema, {
  driver: "The driver that runs the jobs.",
  driver_options: "The job's options, as for --driver-option.",
  resources: "The cpus, memory and gpus of each job. Default: one CPU for each slot.",
  wall_time: "The job's time limit. Default: 4h.",
  idle_timeout: "A node leaves after this long without a task. Default: 2m.",
  grace: "The time between SIGTERM and SIGKILL for the tasks of a node that stops. Default: 4s.",
  slots: "How many tasks each node runs at once. Default: one for each CPU.",
  tags: "Further tags of the nodes.",
  max_nodes: "The most jobs at once, queued or running. Default: 1.",
  command: "Starts Blanket on a compute host. Default: this node's own program.",
});

type Refuse = (key: string, sentence: string) => never;
type ReadTags = (tags: readonly string[], named: string) => readonly string[];

export function parseAllocations(
  tables: Readonly<Record<string, unknown>>,
  readTags: ReadTags,
  refuse: Refuse,
): Readonly<Record<string, AllocationConfig>> {
  if (Object.keys(tables).length > limits.allocationsMax) {
    refuse("allocations", `a node can have at most ${limits.allocationsMax} allocations.`);
  }
  const validator = Compile(schema);
  const entries = Object.entries(tables).map(([name, given]) => {
    const path = `allocations.${name}`;
    if (!namePattern.test(name)) {
      refuse(path, "an allocation's name must be up to 32 letters, digits, _ and -.");
    }
    if (!isTable(given)) {
      refuse(path, `${path} must be a table; write [allocations.NAME] above its keys.`);
    }
    const within: Refuse = (key, sentence) => refuse(`${path}.${key}`, `in [${path}], ${sentence}`);
    const relaxed = relax(schema, given);
    if (validator.Check(relaxed)) {
      const tags = readTags(relaxed.tags ?? [], `${path}.tags`);
      return [name, { ...readAllocation(relaxed, within), tags }] as const;
    }
    const words = { unknown: () => undefined, misfit: () => undefined };
    const [first] = schemaProblems(validator, relaxed, words);
    return within(first?.key ?? "driver", first?.message ?? "a key is not valid.");
  });
  if (entries.reduce((sum, [, { nodesMax }]) => sum + nodesMax, 0) > limits.borrowedNodesMax) {
    const most = limits.borrowedNodesMax;
    refuse("allocations", `the max_nodes of all allocations must add up to at most ${most}.`);
  }
  return Object.fromEntries(entries);
}

function readAllocation(
  given: Static<typeof schema>,
  refuse: Refuse,
): Omit<AllocationConfig, "tags"> {
  const { driver, command, max_nodes: nodesMax = 1 } = given;
  if (!isDriverName(driver)) refuse("driver", `driver is not valid; ${driverNameAdvice}.`);
  const asked = readRequest(given.resources ?? {}, refuse);
  const cpus = asked["cpus"] ?? (given.slots ?? 1) * millicoresPerCpu;
  const readDuration = (
    key: "wall_time" | "idle_timeout" | "grace",
    minMs: number,
  ): number | undefined => {
    const value = given[key];
    if (value === undefined) return undefined;
    const ms = parseDuration(value);
    if (ms === undefined) refuse(key, `${key} is not a duration: ${adviseOnDuration(value)}.`);
    return ms >= minMs ? ms : refuse(key, `${key} must be at least ${formatDuration(minMs)}.`);
  };
  const graceMs = readDuration("grace", 0);
  return {
    driver,
    driverOptions: readOptions(given.driver_options ?? {}, refuse),
    resources: { ...asked, cpus },
    wallTimeMs: readDuration("wall_time", wallTimeMsMin) ?? wallTimeMsDefault,
    idleTimeoutMs: readDuration("idle_timeout", idleTimeoutMsMin) ?? idleTimeoutMsDefault,
    slots: given.slots ?? Math.min(Math.ceil(cpus / millicoresPerCpu), limits.slotsMax),
    nodesMax,
    ...(graceMs !== undefined && { graceMs }),
    ...(command && { command }),
  };
}

function readRequest(given: Readonly<Record<string, unknown>>, refuse: Refuse): Resources {
  const other = Object.keys(given).find((name) => !requestable.includes(name));
  if (other !== undefined) {
    refuse(`resources.${other}`, `a job cannot request ${other}; use ${requestable.join(", ")}.`);
  }
  const request = readResources(given, "task", refuse);
  if (sharesGpu(request)) {
    refuse(
      "resources.gpus",
      "a job cannot request a share of a GPU; request whole GPUs, which the node's tasks can then share.",
    );
  }
  return request;
}

function readOptions(
  given: Readonly<Record<string, unknown>>,
  refuse: Refuse,
): Readonly<Record<string, string>> {
  const entries = Object.entries(given).map(([key, value]) => {
    if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") {
      return [key, String(value)] as const;
    }
    return refuse(`driver_options.${key}`, `${key} must be a string, as for --driver-option.`);
  });
  return Object.fromEntries(entries);
}
