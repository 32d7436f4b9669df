/**
 * Goal: `ls gpus`, `doctor` and the metrics name a card's task and its other user.
 * Method: a real node, with a stand-in for `nvidia-smi`.
 * @module-tag smoke
 */
import { userInfo } from "node:os";

import { expect, it, onTestFinished } from "vitest";

import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode } from "../../support/node.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

it("shows who uses each card", async () => {
  const directory = await tempDirectory();
  const outside = { processes: [{ pid: process.pid, mib: 500, name: "/opt/render" }] };
  writeNvidiaSmi(directory, { cards: [outside, {}] });
  const node = await startTestNode({
    environment: { PATH: `${directory}:${process.env["PATH"]}` },
  });
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  const given = await cli.output(
    "run",
    "-d",
    "--json",
    "--name",
    "train",
    "--gpus",
    "1",
    "--",
    "sleep",
    "600",
  );
  const { pid } = await node.reaches(JSON.parse(given).id, "RUNNING");
  writeNvidiaSmi(directory, { cards: [outside, { load: 90, processes: [{ pid, mib: 800 }] }] });

  const table = await eventually("the load is shown", async () => {
    const text = await cli.output("ls", "gpus");
    return text.includes("90%") && text;
  });
  expect(table).toMatch(new RegExp(`outside +${userInfo().username}: render`));
  expect(table).toMatch(/reserved +\S+: \w{8} train \(83\d MB\)/);
  const metrics = await (await node.request("GET", "/metrics")).text();
  expect(metrics).toContain('blanket_gpu_load_ratio{gpu="1"} 0.9');
  expect(metrics).toContain('blanket_gpu_info{gpu="0",model="NVIDIA Test 24GB",state="outside"} 1');

  const large = { processes: [{ pid: process.pid, mib: 5_000, name: "/opt/render" }] };
  writeNvidiaSmi(directory, { cards: [large, {}] });
  await eventually("the card is busy by default", async () =>
    (await cli.blanket("doctor")).out.includes("gpu_busy_memory"),
  );
});
