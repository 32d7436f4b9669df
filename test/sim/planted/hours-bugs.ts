import type { Bugs } from "./bug.ts";

/** Flaws that lose the hours of an attempt, or count them twice. */
export const hoursBugs: Bugs = {
  "hours-written-later": {
    what: "the hours are written after the batch that ends the attempt (F104)",
    changes: [
      {
        file: "src/engine/hours/meter.ts",
        text: "store.write([...operations, ...hours], options)",
        fault: "store.write(operations, options).then(() => store.write(hours))",
      },
    ],
  },
  "sheet-reused": {
    what: "a node writes to the same sheet after a restart (F105)",
    changes: [
      {
        file: "src/engine/hours/meter.ts",
        text: "hexOf(random.bytes(16))",
        fault: "deps.options.nodeId + day",
      },
    ],
  },
};
