/** The cost of a container task. The measurement runs this file again, inside a box. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { boxScript, isInstalled } from "../../../test/support/systems/box.ts";
import { startDocker } from "../../../test/support/systems/docker.ts";
import { startPodman } from "../../../test/support/systems/podman.ts";
import { noopType, withNode } from "../bench-node.ts";
import type { Figure, Row } from "../figure.ts";
import { blanketEach } from "../latency.ts";
import { median } from "../statistics.ts";

export const containerOverhead: Figure = {
  id: "container",
  title: "A container task, from submission to completion, and `run --rm` of podman and Docker",
  lacking: () =>
    process.getuid?.() === 0 && ["podman", "crun", "busybox"].every(isInstalled)
      ? undefined
      : "it needs root, podman, crun and BusyBox",
  async measure({ quick }) {
    const command = [boxScript, process.execPath, import.meta.filename, quick ? "3" : "40"];
    return JSON.parse((await promisify(execFile)("sh", command)).stdout) as readonly Row[];
  },
};

/** The two take turns, so that a change in load affects both. */
async function measureInBox(driver: string, rounds: number): Promise<readonly Row[]> {
  const system = await (driver === "podman" ? startPodman() : startDocker());
  const { image } = system;
  Object.assign(process.env, system.environment);
  const body = JSON.stringify({ type: noopType, image, driver });
  const [bare, own]: [number[], number[]] = [[], []];
  try {
    await withNode(1, async (node) => {
      await blanketEach(node, 1, body);
      for (let round = 0; round < rounds; round += 1) {
        const start = performance.now();
        await system.run(driver, "run", "--rm", image, "sh", "-c", "true");
        bare.push(performance.now() - start);
        own.push(...(await blanketEach(node, 1, body)));
      }
    });
  } finally {
    await system.stop();
  }
  return [
    { what: `${driver} run, p50`, value: median(bare), unit: "ms" },
    { what: `blanket with ${driver}, p50`, value: median(own), unit: "ms" },
    {
      what: `difference with ${driver}`,
      value: median(own) - median(bare),
      unit: "ms",
      budget: { atMost: 100 },
    },
  ];
}

if (process.argv[1] === import.meta.filename) {
  const rows: Row[] = [];
  for (const driver of ["podman", "docker"])
    rows.push(...(await measureInBox(driver, Number(process.argv[2]))));
  console.log(JSON.stringify(rows));
}
