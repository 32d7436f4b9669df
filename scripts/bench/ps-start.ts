import { launcher, noopType, withNode } from "./bench-node.ts";
import { run, timed } from "./command.ts";
import type { Budget, Figure, Row } from "./figure.ts";
import { median } from "./statistics.ts";
import { submitMany, untilSucceeded } from "./submit-many.ts";

/** `ps` is first, because the later commands add tasks to its list. */
const commands: readonly { readonly line: string; readonly budget?: Budget }[] = [
  { line: "ps", budget: { atMost: 1.75 } },
  { line: "run --wait -- true", budget: { atMost: 2.2 } },
  { line: `submit ${noopType}` },
  { line: "wait last" },
  { line: "show last" },
  { line: "logs last" },
];

/** The CLI's code cache is complete on a command's third run. */
export const warmUpRounds = 3;

/** NODE_EXTRA_CA_CERTS, for example, slows every start of Node.js, which lowers the ratios. */
export function plainEnvironment(url: string): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith("NODE_"));
  return { ...Object.fromEntries(own), BLANKET_URL: url };
}

/** The most common commands, compared with the startup time of Node itself. */
export const psStart: Figure = {
  id: "ps",
  title: "CLI run time, on a node with 20 tasks",
  measure: ({ quick }) =>
    withNode(2, async (node) => {
      await submitMany(node, 20, 2);
      await untilSucceeded(node, 20);
      const env = plainEnvironment(node.url);
      const rows: Row[] = [];
      for (const { line, budget } of commands) {
        const times: number[] = [];
        const ratios: number[] = [];
        for (let round = -warmUpRounds; round < (quick ? 5 : 60); round += 1) {
          const bareMs = await timed(() => run(process.execPath, ["-e", "0"], { env }));
          const ms = await timed(() => run(launcher, line.split(" "), { env }));
          if (round < 0) continue;
          times.push(ms);
          ratios.push(ms / bareMs);
        }
        rows.push(
          { what: `blanket ${line}`, value: median(times), unit: "ms" },
          {
            what: `blanket ${line} / node -e 0`,
            value: median(ratios),
            unit: "×",
            ...(budget && { budget }),
          },
        );
      }
      return rows;
    }),
};
