/** Follows docs/batches.md on three nodes, with any model. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { expect, onTestFinished } from "vitest";

import { launcher } from "./cli.ts";
import { mortalLauncher, startTestCluster } from "./cluster.ts";
import { openTerminal, pageText, printedCommands } from "./printed-commands.ts";
import { tempDirectory } from "./temp-directory.ts";

const page = "docs/batches.md";

/** `bin` is a directory with the nodes' `python3`. */
export async function startBatchGuide(bin?: string) {
  const cwd = await tempDirectory();
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  };
  for (const [, name, text] of pageText(page).matchAll(/^```\w+\n# (\S+)\n([^]*?)^```/gm))
    write(name, text);
  for (let number = 0; number < 300; number += 1) {
    const name = String(number).padStart(3, "0");
    write(`texts/${name}.txt`, `The otter caught ${number} fish.`);
    if (number % 15 === 0) write(`new/${name} b.txt`, `Interest rates rose by ${number} points.`);
  }
  const path = [bin ?? [], dirname(launcher), process.env["PATH"]].flat().join(":");
  const program = ["env", `PATH=${path}`, ...mortalLauncher];
  const nodes = await startTestCluster(
    ["rabbit", "otter", "badger"].map((name) => ({ name, program, args: ["--slots", "1"] })),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const own = { HOME: await tempDirectory(), PATH: path, BLANKET_URL: nodes[0].url };
  const shell = openTerminal({ cwd, env: { ...process.env, ...own } });

  async function follow(section: string): Promise<string> {
    const commands = printedCommands({ page, section });
    expect(commands, section).not.toEqual([]);
    let out = "";
    for (const { line } of commands) out += await shell.run(line);
    return out;
  }

  /** Of all members that ever ran. */
  async function loads(): Promise<number> {
    const tasks = await (await nodes[0].request("GET", "/task/?limit=100")).json();
    const group = tasks.find(({ name }) => name === "embed");
    const members = await (await nodes[0].request("GET", `/task/?parent=${group.id}`)).json();
    const logs = await shell.run(`blanket logs ${group.id}`);
    expect(logs.match(/loaded the model/g)).toHaveLength(members.length);
    return members.length;
  }

  return {
    write,
    follow,
    /** Returns the vector of each text, by its name. */
    async embedTwice(): Promise<ReadonlyMap<string, readonly number[]>> {
      expect(await follow("Run it")).toContain("texts/050.txt and 49 more");
      expect(await loads()).toBe(6);
      await follow("Add more inputs");
      expect(await loads()).toBe(7);
      await follow("Get the results");
      const results = globSync("vectors/*/*.json", { cwd });
      const namesOf = (paths: string[]) => paths.map((one) => basename(one).replace(/\.\w+$/, ""));
      expect(results).toHaveLength(320);
      expect(namesOf(results).toSorted()).toEqual(namesOf(globSync("texts/*", { cwd })).toSorted());
      for (const table of ["items.tsv", "blanket.items.csv"])
        expect(readFileSync(join(cwd, "vectors", table), "utf8").match(/texts\//g)).toHaveLength(
          320,
        );
      const read = (result: string) => JSON.parse(readFileSync(join(cwd, result), "utf8"));
      return new Map(results.map((result) => [basename(result, ".json"), read(result)]));
    },
    shell,
  };
}
