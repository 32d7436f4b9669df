/**
 * Goal: the four commands that `docs/clusters.md` gives for three machines make a cluster.
 * Method: typed as they stand there, on three hosts with names, homes, addresses and ports of their
 * own. Skipped where no namespaces can be made.
 */
import { spawn } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { canUnshare } from "../support/hosts/can-unshare.ts";
import { type Host, startHostNetwork } from "../support/hosts/network.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const page = readFileSync(new URL("../../docs/clusters.md", import.meta.url), "utf8");
const [, section = ""] = page.split("## Create a cluster\n");
const commands = [...section.split("\n## ")[0]!.matchAll(/^ {4}(\w+)\$ +(.+)$/gm)].map(
  ([, name = "", line = ""]) => ({ name, line }),
);
const startedWithinMs = 120_000;

describe.skipIf(!canUnshare())("four commands on three machines", () => {
  it("make a cluster that answers alike everywhere", async () => {
    expect(commands).toHaveLength(4);
    const homes = await tempDirectory();
    const { hosts, dispose } = await startHostNetwork(["rabbit", "otter", "badger"]);
    onTestFinished(dispose);
    for (const { name } of hosts) mkdirSync(join(homes, name));

    for (const { name, line } of commands) {
      const host = hosts.find((each) => each.name === name);
      if (host === undefined) throw new Error(`the page has a machine ${name} that is not here`);
      const typed = type(host, join(homes, name), line);
      if (!line.includes("blanket node")) {
        expect(await typed.ended).toBe(0);
        for (const other of hosts.filter((each) => each !== host)) {
          copyFileSync(join(homes, name, "join.token"), join(homes, other.name, "join.token"));
        }
      } else {
        await eventually("it greets", () => typed.out().includes("REST   http"), startedWithinMs);
      }
    }

    for (const host of hosts) {
      const ask = async (line: string) => {
        const asked = type(host, join(homes, host.name), line);
        expect(await asked.ended).toBe(0);
        return asked.out();
      };
      await eventually(
        `${host.name} lists all three`,
        async () => {
          const shown = JSON.parse(await ask("blanket ls nodes --json")) as readonly NodeView[];
          const states = shown.map(({ name, state }) => `${name} ${state}`).toSorted();
          return states.join() === "badger alive,otter alive,rabbit alive";
        },
        startedWithinMs,
      );
      expect(await ask("blanket run -t node:otter --follow -- hostname")).toBe("otter\n");
    }
  });
});

/** Types a line there, as a user whose home is this one. */
function type(host: Host, home: string, line: string) {
  const child = spawn("nsenter", [...host.enter, "bash", "-c", line], {
    cwd: home,
    env: { HOME: home, PATH: `${dirname(launcher)}:${process.env["PATH"] ?? ""}` },
    stdio: ["ignore", "pipe", "ignore"],
  });
  let out = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (out += chunk));
  const ended = new Promise((resolve) => child.once("close", resolve));
  return { ended, out: () => out };
}
