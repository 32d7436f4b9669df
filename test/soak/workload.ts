/** The task types, groups and schedules that a soak runs. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** An array or a workflow run. */
export interface GroupJob {
  readonly kind: "array" | "packed array" | "workflow" | "data array";
  readonly submission: { readonly type: string; readonly array?: object };
  /** The name under which each item or step logs its start. */
  readonly members: readonly string[];
}

export interface ScheduleJob {
  readonly name: string;
  /** A divisor of 60, so that the ticks are multiples of it in Unix time. */
  readonly everySeconds: number;
  readonly type: string;
  /** `skip` has the default policies. `queue` also catches up, so it must run every tick. */
  readonly overlap: "skip" | "queue";
  /** Set if each run is a workflow: the items of its only step. */
  readonly members?: readonly string[];
}

function indexes(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => String(index + 1));
}

export const plainArray: GroupJob = {
  kind: "array",
  submission: { type: "soak-item", array: { range: "1-10" } },
  members: indexes(10),
};

export const packedArray: GroupJob = {
  kind: "packed array",
  submission: { type: "soak-item", array: { range: "1-50", pack: "auto" } },
  members: indexes(50),
};

export const workflow: GroupJob = {
  kind: "workflow",
  submission: { type: "soak-flow" },
  members: ["write", "read"],
};

export const dataSet = "soak";

/** Each submission adds a version of the data set, and its round as `ROUND`. */
export const dataArray: GroupJob = {
  kind: "data array",
  submission: { type: "soak-reader", array: { range: "1-6" } },
  members: indexes(6),
};

export const schedules: readonly ScheduleJob[] = [
  { name: "skipping", everySeconds: 10, type: "soak-tick", overlap: "skip" },
  { name: "queueing", everySeconds: 15, type: "soak-tick", overlap: "queue" },
  // A schedule's task cannot be an array, so this one is a workflow with an array step.
  { name: "sweeping", everySeconds: 30, type: "soak-sweep", overlap: "skip", members: indexes(4) },
  { name: "reading", everySeconds: 60, type: "soak-newest", overlap: "skip" },
];

/** The shortest that Blanket allows, so that memory and disk reach a steady state early. */
const retention = '[retention]\nsuccess = "1h"\nerror = "1h"';
const outputBytes = 9_000_000;

/**
 * Writes the task types into a new directory. All but `soak` append `OWNER MEMBER` to `startLog`.
 * They have the default `on_lost = "hold"`, so none may start twice.
 */
export function writeTypes(directory: string, startLog: string): void {
  const log = (line: string) => `echo "${line}" >> "${startLog}"`;
  const logStep = log("$BLANKET_GROUP $BLANKET_STEP");
  const logItem = log("$BLANKET_GROUP $BLANKET_INDEX");
  const logTick = log("$BLANKET_SCHEDULE $BLANKET_SCHEDULED_AT");
  const checkData = 'cd "$BLANKET_DATA_SOAK" && sha256sum --quiet -c sums';
  const types = {
    soak: 'command = "sleep 0.1"',
    "soak-item": `command = '${logItem}'`,
    "soak-tick": `command = '${logTick}'`,
    "soak-reader": `command = '${logItem} && ${checkData} && test "$(cat round)" = "$ROUND"'`,
    "soak-newest": `data = ["${dataSet}"]\ncommand = '${logTick} && ${checkData}'`,
    "soak-sweep": `[steps.sweep]\narray = "1-4"\ncommand = '${logItem}'`,
    // Random data is a new blob in each run.
    "soak-flow": `
[steps.write]
command = '${logStep} && head -c ${outputBytes} /dev/urandom > data && cksum < data > sum'
outputs = ["data", "sum"]

[steps.read]
needs = ["write"]
command = '${logStep} && test "$(cksum < inputs/write/data)" = "$(cat inputs/write/sum)"'`,
  };
  mkdirSync(directory);
  for (const [name, text] of Object.entries(types)) {
    writeFileSync(join(directory, `${name}.toml`), `executor = "sh"\n${text}\n${retention}\n`);
  }
}
