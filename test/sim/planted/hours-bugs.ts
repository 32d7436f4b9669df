import type { Bugs } from "./bug.ts";

/** Flaws that lose the hours of an attempt, or count too many. */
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
  "jump-doubled": {
    what: "a jump of the wall clock is added to an attempt's run time instead of removed (I55)",
    changes: [
      {
        file: "src/engine/hours/meter.ts",
        text: "? 0 : jumpMs",
        fault: "? 0 : -jumpMs",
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
