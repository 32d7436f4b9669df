import { cpSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { mortalLauncher, startTestCluster } from "../../test/support/cluster.ts";
import { keeperPid, startTestNode, type TestNode } from "../../test/support/node.ts";
import { inDirectory, launcher, noopType } from "./bench-node.ts";
import { nodeArgs } from "./cluster/with-cluster.ts";
import type { Figure, Row } from "./figure.ts";
import { memoryMb } from "./process-facts.ts";

/** V8 shrinks its heap about 110 s after the last full garbage collection. */
export const settleMs = 130_000;

export const footprint: Figure = {
  id: "footprint",
  title: "Memory of an idle node: daemon and keeper",
  measure: ({ quick }) =>
    inDirectory(async (directory) => {
      const member = (name: string) => ({
        name,
        readyWithinMs: 120_000,
        args: ["--listen", "127.0.0.1:0", ...nodeArgs(directory, 2)],
        program: [...mortalLauncher.slice(0, -1), install(join(directory, name))],
      });
      const first = await startTestNode(member("alone"));
      const nodes = [first];
      try {
        // The first start fills the compile cache.
        await first.kill("SIGTERM");
        const alone = await first.restart();
        nodes.push(alone);
        const cluster = await startTestCluster([member("n1"), member("n2"), member("n3")]);
        nodes.push(...cluster);
        for (const node of [alone, cluster[1]]) {
          await node.reaches((await node.submit({ type: noopType })).id, "SUCCESS");
        }
        await delay(quick ? 2_000 : settleMs);
        return [...rowsOf(alone, "alone"), ...rowsOf(cluster[1], "in a cluster of three")];
      } finally {
        for (const node of nodes.toReversed()) await node.dispose();
      }
    }),
};

/**
 * Returns a launcher with its own copy of Node.js. PSS divides a file's pages among all processes
 * that map them, so other programs on the same binary would lower the result.
 */
function install(directory: string): string {
  cpSync(dirname(launcher), join(directory, "bin"), { recursive: true });
  cpSync(process.execPath, join(directory, `node_modules/node-linux-${process.arch}/bin/node`));
  symlinkSync(join(dirname(launcher), "../dist"), join(directory, "dist"));
  return join(directory, "bin/blanket");
}

function rowsOf(node: TestNode, where: string): readonly Row[] {
  const daemon = memoryMb(node.process.pid ?? Number.NaN);
  const keeper = memoryMb(keeperPid(node.dataDirectory) ?? Number.NaN);
  return [
    { what: `PSS, ${where}`, value: daemon.pss + keeper.pss, unit: "MB" },
    { what: `anonymous memory, ${where}`, value: daemon.anonymous + keeper.anonymous, unit: "MB" },
  ];
}
