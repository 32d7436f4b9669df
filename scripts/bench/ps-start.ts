import { launcher, withNode } from "./bench-node.ts";
import { run, timed } from "./command.ts";
import type { Figure } from "./figure.ts";
import { median } from "./statistics.ts";
import { submitMany, untilSucceeded } from "./submit-many.ts";

/** The most common commands, compared with the startup time of Node itself. */
export const psStart: Figure = {
  id: "ps",
  title: "CLI run time: blanket ps with 20 tasks, and blanket run --wait",
  measure: ({ quick }) =>
    withNode(2, async (node) => {
      await submitMany(node, 20, 2);
      await untilSucceeded(node, 20);
      const ps: number[] = [];
      const bare: number[] = [];
      for (let round = 0; round < (quick ? 5 : 40); round += 1) {
        bare.push(await timed(() => run(process.execPath, ["-e", "0"])));
        ps.push(await timed(() => run(launcher, ["ps", "-u", node.url])));
      }
      // In rounds of its own, because each one adds a task to those that `ps` lists.
      const waited: number[] = [];
      const beside: number[] = [];
      for (let round = 0; round < (quick ? 5 : 40); round += 1) {
        beside.push(await timed(() => run(process.execPath, ["-e", "0"])));
        waited.push(
          await timed(() => run(launcher, ["run", "-u", node.url, "--wait", "--", "true"])),
        );
      }
      return [
        { what: "node -e 0", value: median(bare), unit: "ms" },
        { what: "blanket ps", value: median(ps), unit: "ms" },
        {
          what: "blanket ps / node -e 0",
          value: median(ps) / median(bare),
          unit: "×",
          budget: { atMost: 1.45 },
        },
        { what: "blanket run --wait -- true", value: median(waited), unit: "ms" },
        {
          what: "blanket run --wait -- true / node -e 0",
          value: median(waited) / median(beside),
          unit: "×",
          budget: { atMost: 2.2 },
        },
      ];
    }),
};
