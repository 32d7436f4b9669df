/**
 * Goal: docs/gpus.md works as printed, for two owners on two nodes with four unequal cards.
 * Method: real nodes with a stand-in for nvidia-smi, bash for the commands, and Chromium.
 *
 * @module-tag smoke
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished } from "vitest";

import { test } from "../../support/browser.ts";
import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { checkout } from "../../support/fault-tree.ts";
import { follow, stepsOf } from "../../support/guide.ts";
import { startTestNode } from "../../support/node.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { openTerminal, pageText } from "../../support/printed-commands.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { installWebOn } from "../../support/web-cluster.ts";

const guide = "docs/gpus.md";
const PATH = `${join(checkout, "bin")}:${process.env["PATH"]}`;

async function startNode(name, cards, args = []) {
  const bin = await tempDirectory();
  const config = join(bin, "blanket.toml");
  writeNvidiaSmi(bin, { cards });
  writeFileSync(config, /```toml\n([^]*?)```/.exec(pageText(guide))[1]);
  const node = await startTestNode({
    args: ["--name", name, "--slots", "4", "--config", config, ...args],
    environment: { PATH: `${bin}:${PATH}` },
  });
  onTestFinished(node.dispose);
  return node;
}

async function terminalOf(user, { url }) {
  const { out: token } = await createCli(url).blanket(
    "token",
    "create",
    "--scope",
    "submit",
    "--user",
    user,
    "--own",
  );
  const cwd = await tempDirectory();
  return openTerminal({
    cwd,
    env: { HOME: cwd, PATH, BLANKET_URL: url, BLANKET_TOKEN: token.trim() },
  });
}

test(
  "a task that needs 40 GB stops one task of a sweep",
  { timeout: 180_000 },
  async ({ open }) => {
    const rabbit = await startNode("rabbit", [
      {
        totalMib: 16_000,
        usedMib: 600,
        hasDisplay: true,
        processes: [{ pid: 1, mib: 30, name: "/usr/bin/kwin_wayland" }],
      },
      { totalMib: 40_000, processes: [{ pid: process.pid, mib: 9_000, name: "render" }] },
    ]);
    installWebOn(rabbit);
    const token = (await createCli(rabbit.url).output("token")).trim();
    await startNode("otter", [{ totalMib: 80_000 }, { totalMib: 46_000 }], ["--join", token]);
    const [ada, ben] = [await terminalOf("ada", rabbit), await terminalOf("ben", rabbit)];
    const steps = stepsOf(guide);

    await ada.run("blanket ls gpus");
    await follow(ada, steps.slice(0, -1));
    const sweep = JSON.parse(await ada.run("blanket show sweep --json"));
    const members = async () => (await rabbit.request("GET", `/task/?parent=${sweep.id}`)).json();
    const places = async () =>
      (await members())
        .map(({ node, gpus }) => `${node} ${gpus}`)
        .toSorted((a, b) => a.localeCompare(b));
    await expect.poll(places, { timeout: 30_000 }).toEqual(["otter 0", "otter 1", "rabbit 0"]);
    const victim = (await members()).find(({ node, gpus }) => node === "otter" && gpus[0] === "1");
    const page = await open(`${rabbit.url}/ui/tasks/${victim.id}/charts`);
    await page.getByRole("img", { name: /^GPU load/ }).waitFor();

    expect(await ben.run("blanket ls gpus")).toMatch(/preemptible +ada: \w{8} sweep/);
    const following = ada.start(`exec blanket logs -f ${victim.id}`);
    await eventually("it follows", () => following.out() !== "");
    await follow(ben, steps.slice(-1));
    const tune = JSON.parse(await ben.run("blanket show tune --json"));
    const resumed = await rabbit.reaches(victim.id, "RUNNING");
    expect(resumed.attempts.map(({ cause }) => cause)).toEqual(["preempted", null]);
    expect((await members()).flatMap(({ attempts }) => attempts)).toHaveLength(4);
    expect(Number(resumed.checkpoint)).toBeGreaterThan(1);
    await eventually("it resumes from its checkpoint", async () =>
      (await ada.run(`blanket logs ${victim.id}`)).includes(`at epoch ${resumed.checkpoint}\n`),
    );
    for (const { id } of [tune, victim]) {
      await page.goto(`${rabbit.url}/ui/tasks/${id}/charts`);
      for (const name of [/^CPU/, /^Memory/, /^GPU load/])
        await page.getByRole("img", { name }).waitFor();
    }
    await page.close();
    await ada.run("blanket cancel sweep");
    expect((await following.ended).err).toContain(`preempted by task ${tune.id.slice(0, 8)}`);
  },
);
