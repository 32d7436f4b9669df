import { launcher, launcherOf, noopType, withNode, type LiveNode } from "./bench-node.ts";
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
  measure: ({ quick, against }) =>
    withNode(2, async (node) => {
      const env = await fill(node);
      if (against !== undefined) return compare(env, against, quick ? 5 : 200);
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

/** Gives the node its 20 tasks, and returns the environment of a CLI that calls it. */
async function fill(node: LiveNode): Promise<NodeJS.ProcessEnv> {
  await submitMany(node, 20, 2);
  await untilSucceeded(node, 20);
  return plainEnvironment(node.url);
}

/** Alternates between the `ps` of two builds, each with its own node. */
function compare(
  env: NodeJS.ProcessEnv,
  checkout: string,
  rounds: number,
): Promise<readonly Row[]> {
  const measure = async (node: LiveNode): Promise<readonly Row[]> => {
    const otherEnv = await fill(node);
    const ratios: number[] = [];
    for (let round = -warmUpRounds; round < rounds; round += 1) {
      const ownMs = await timed(() => run(launcher, ["ps"], { env }));
      const otherMs = await timed(() => run(launcherOf(checkout), ["ps"], { env: otherEnv }));
      if (round >= 0) ratios.push(ownMs / otherMs);
    }
    const what = "blanket ps, this build / other build";
    return [{ what, value: median(ratios), unit: "×", budget: { atMost: 1.03 } }];
  };
  return withNode(2, measure, checkout);
}
