import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { eventually } from "../../support/eventually.ts";
import { withinMs } from "./builds.ts";

/**
 * Holds tasks in flight until the test lets them go. The tasks record their own starts, so the
 * counts do not rely on what the nodes report. Tasks are counted by a `kind` of the test's choice.
 */
export function createGates(directory: string) {
  const log = join(directory, "log");
  mkdirSync(join(directory, "open"));
  writeFileSync(log, "");

  function events(kind: string) {
    const rows = readFileSync(log, "utf8").split("\n").slice(0, -1);
    return rows
      .map((row) => row.split(" "))
      .filter(([name]) => name === kind)
      .map(([, event, id = ""]) => ({ isStart: event === "start", id }));
  }

  const starts = (kind: string) => events(kind).flatMap(({ isStart, id }) => (isStart ? [id] : []));

  return {
    /** Bash that records a start, and blocks until its gate opens. A packed item needs an `id`. */
    hold: (kind: string, id = "$BLANKET_TASK_ID") =>
      [
        `echo "${kind} start ${id}" >> '${log}'`,
        `until [ -e '${directory}/open/'"${id}" ]; do sleep 0.2; done`,
        `echo "${kind} end ${id}" >> '${log}'`,
      ].join("\n"),
    /** The id of the task for each start, in order. */
    starts,
    untilStarted: (kind: string, count: number) =>
      eventually(`${count} of ${kind} have started`, () => starts(kind).length >= count, withinMs),
    /** Lets the tasks that have started so far finish. */
    open(kind: string) {
      for (const id of starts(kind)) writeFileSync(join(directory, "open", id), "");
    },
    /** The most tasks that were ever held at once. */
    peak(kind: string) {
      let held = 0;
      return Math.max(...events(kind).map(({ isStart }) => (held += isStart ? 1 : -1)));
    },
  };
}

export type Gates = ReturnType<typeof createGates>;
