import { join } from "node:path";

import { clientPackage } from "../release/client.ts";
import { launcher, withNode } from "./bench-node.ts";
import { run, timed } from "./command.ts";
import type { Figure } from "./figure.ts";
import { plainEnvironment, warmUpRounds } from "./ps-start.ts";
import { median } from "./statistics.ts";
import { submitMany, untilSucceeded } from "./submit-many.ts";

/** Both run on this Node.js, which npm has put on the PATH. */
export const packagedPs: Figure = {
  id: "package",
  title: "`blanket ps` from the client package, on a node with 20 tasks",
  measure: ({ quick }) =>
    withNode(2, async (node) => {
      const { directory } = node;
      await run(process.execPath, ["scripts/release/main.ts", "--client", "--out", directory]);
      await run("npm", [
        "install",
        "--global",
        "--offline",
        "--prefix",
        directory,
        join(directory, clientPackage),
      ]);
      await submitMany(node, 20, 2);
      await untilSucceeded(node, 20);
      const env = plainEnvironment(node.url);
      const packaged = { program: join(directory, "bin/blanket"), times: [] as number[] };
      const checkout = { program: launcher, times: [] as number[] };
      for (let round = -warmUpRounds; round < (quick ? 5 : 100); round += 1) {
        for (const { program, times } of round % 2 === 0
          ? [packaged, checkout]
          : [checkout, packaged]) {
          const ms = await timed(() => run(program, ["ps"], { env }));
          if (round >= 0) times.push(ms);
        }
      }
      const ratio = median(packaged.times.map((ms, round) => ms / Number(checkout.times[round])));
      return [
        { what: "package", value: median(packaged.times), unit: "ms" },
        { what: "package / checkout", value: ratio, unit: "×", budget: { atMost: 1 } },
      ];
    }),
};
