/**
 * Goal: the README's three commands make a cluster, and its quick start works at each node.
 * Method: typed as they stand there, on a host with ports, a home and a /tmp of its own; of the
 * quick start only the port is changed. Skipped where no namespaces can be made.
 */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import { checkout } from "../support/fault-tree.ts";
import { canUnshare } from "../support/hosts/can-unshare.ts";
import { type Machine, startMachine } from "../support/hosts/machine.ts";

const readme = readFileSync(join(checkout, "README.md"), "utf8");
const printedPort = 8773;
const ports = [printedPort, 8783, 8793];
const withinMs = 120_000;

let host: Machine;
/** What is /tmp there. */
let place: string;

describe.skipIf(!canUnshare())("a cluster in a minute", () => {
  beforeAll(async () => {
    place = mkdtempSync(join(tmpdir(), "blanket-readme-"));
    for (const folder of ["home", "checkout"]) mkdirSync(join(place, folder));
    writeFileSync(join(place, "home/blanket.json"), "{}");
    writeFileSync(join(place, "home/data.json"), '{"type": "python_hello"}');
    host = await startMachine("rabbit");
    for (const line of printedUnder("A cluster in a minute")) {
      const typed = type(line, printedPort);
      await eventually("it greets", () => typed.out().includes("REST   http"), withinMs);
    }
  });

  afterAll(async () => {
    await host.dispose();
    rmSync(place, { recursive: true, force: true });
  });

  it("has three nodes that know each other", async () => {
    await allAnswer("/node/", (nodes: readonly NodeView[]) => {
      return nodes.filter(({ state, syncing }) => state === "alive" && !syncing).length === 3;
    });
    expect(await run("blanket ls nodes -q | sort", printedPort)).toBe("badger\notter\nrabbit\n");
  });

  it.each(ports)("takes the quick start at port %i", async (port) => {
    const [list = "", ps = "", ...rest] = printedUnder("Quick start");
    expect(JSON.parse(await run(list, port))).toEqual([]);
    expect(await run(ps, port)).toContain("free on 3 nodes");

    const ids: string[] = [];
    for (const line of rest.slice(0, -4)) ids.push(JSON.parse(await run(line, port)).id);
    expect(ids).toHaveLength(5);
    await allList(ids);

    const [removeOne = "", removeNewest = "", removeAll = "", addWorker = ""] = rest.slice(-4);
    await run(removeOne.replace("<id>", ids[0] ?? ""), port);
    await run(removeNewest, port);
    await allList(ids.slice(1, -1));
    await run(removeAll, port);
    await allList([]);

    const worker = type(`exec ${addWorker}`, port);
    await allAnswer("/worker/", (workers) => JSON.stringify(workers).includes("python27"));
    worker.child.kill("SIGINT");
    await allAnswer("/worker/", (workers) => !JSON.stringify(workers).includes("python27"));
  });
});

function printedUnder(heading: string): readonly string[] {
  const section = readme.split("\n## ").find((each) => each.startsWith(`${heading}\n`));
  return section?.match(/(?<=^ {4}).+/gm) ?? [];
}

/** Waits until each node lists these tasks as succeeded, and no others. */
function allList(ids: readonly string[]): Promise<void> {
  return allAnswer("/task/", (tasks: readonly TaskView[]) => {
    const haveSucceeded = tasks.every(({ state }) => state === "SUCCESS");
    return haveSucceeded && tasks.map(({ id }) => id).join() === ids.join();
  });
}

async function allAnswer(path: string, isRight: (answer: never) => boolean): Promise<void> {
  for (const port of ports) {
    const ask = () => JSON.parse(host.run(`curl -s localhost:${port}${path}`)) as never;
    await eventually(`${path} is right at ${port}`, () => isRight(ask()), withinMs);
  }
}

async function run(line: string, port: number): Promise<string> {
  const typed = type(line, port);
  expect([line, await typed.ended]).toEqual([line, 0]);
  return typed.out();
}

/** Types a line there, for the node at this port. The checkout may lie under the real /tmp. */
function type(line: string, port: number) {
  const script = `set -eo pipefail
    mount --bind -o ro "${checkout}" "${place}/checkout"
    mount --rbind "${place}" /tmp
    cd
    python() { python3 "$@"; }
    ${line.replace(`:${printedPort}`, `:${port}`)}`;
  const child = spawn("nsenter", [...host.enter, "unshare", "--mount", "bash", "-c", script], {
    env: {
      HOME: "/tmp/home",
      PATH: `/tmp/checkout/bin:${process.env["PATH"] ?? ""}`,
      ...(port === printedPort ? {} : { BLANKET_URL: `http://localhost:${port}` }),
    },
    stdio: ["ignore", "pipe", "ignore"],
  });
  let out = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (out += chunk));
  const ended = new Promise((resolve) => child.once("close", resolve));
  return { child, ended, out: () => out };
}
