import { parseArgs } from "node:util";

export const usage = `Runs tasks, arrays, workflows and schedules while nodes restart and are
replaced. Checks that no work is lost or runs twice, and that no heap grows.

  npm run soak -- (--hours H | --minutes M) [--nodes N]

  --nodes N  The number of nodes: at least 3, and 10 by default. Half of them, rounded down,
             run without interruption.

  Exits with 0 if all checks pass, 1 if one fails, and 2 for invalid arguments.`;

export interface Options {
  readonly durationMs: number;
  readonly nodeCount: number;
}

/** A smaller cluster has no quorum while one node is down. */
const nodeCountMin = 3;

/** @throws TypeError, RangeError */
export function readOptions(argv: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      hours: { type: "string", default: "0" },
      minutes: { type: "string", default: "0" },
      nodes: { type: "string", default: "10" },
    },
  });
  const minutes = Number(values.hours) * 60 + Number(values.minutes);
  if (!Number.isFinite(minutes) || minutes <= 0) {
    throw new RangeError("give a duration, such as --hours 8 or --minutes 10.");
  }
  const nodeCount = Number(values.nodes);
  if (!Number.isInteger(nodeCount) || nodeCount < nodeCountMin) {
    throw new RangeError(
      `--nodes is "${values.nodes}"; give an integer of at least ${nodeCountMin}.`,
    );
  }
  return { durationMs: minutes * 60_000, nodeCount };
}
