/**
 * Goal: a cluster that is in use survives the loss of all its machines.
 * Method: three real nodes are backed up under load, and restored on three new ones. Every command
 * appends its name to a file when it starts.
 *
 * @module-tag smoke
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

async function startCluster(...names: readonly string[]) {
  const nodes = await startTestCluster(names.map((name) => ({ name, args: ["--slots", "3"] })));
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  return nodes;
}

async function startNode(name: string) {
  const node = await startTestNode({ args: ["--name", name] });
  onTestFinished(() => node.dispose());
  return node;
}

function terminalIn(place: string) {
  return async ({ url }: TestNode, line: string, code = 0) => {
    const ended = await shell(`set -e; cd ${place}; ${line}`, { BLANKET_URL: url });
    expect(ended.code, `${line}\n${ended.err}`).toBe(code);
    return ended;
  };
}

const get = async (node: TestNode, path: string) => (await node.request("GET", path)).json();

test(
  "three nodes are backed up under load, and go on as three new ones",
  { timeout: 180_000 },
  async () => {
    const place = await tempDirectory();
    const type = terminalIn(place);
    const write = (path: string, text: string) => writeFileSync(join(place, path), text);
    const starts = () => readFileSync(join(place, "starts"), "utf8").split("\n").filter(Boolean);
    const log = (text: string) => `echo "${text}" >> ${place}/starts`;
    const gate = `until [ -e ${place}/gate ]; do sleep 0.1; done`;
    write("starts", "");
    write(
      "member.toml",
      `command = '${log("member $BLANKET_ITEM")}; [ $BLANKET_ITEM -lt 80 ] || ${gate}'\non_lost = "rerun"\n[concurrency]\npool = "db"\nlimit = 1`,
    );
    write("secretive.toml", `command = '${log("secret $PASSWORD")}'\nsecrets = ["PASSWORD"]`);
    write("slow.toml", `command = '${gate}; cp inputs/first/o p'\non_lost = "rerun"`);
    write(
      "flow.toml",
      `[steps.first]\ncommand = '${log("first")}; echo frogs > o'\noutputs = ["o"]\n[steps.second]\ntype = "slow"\nneeds = ["first"]\noutputs = ["p"]`,
    );
    const [old, fresh] = await Promise.all([
      startCluster("rabbit", "otter", "badger"),
      startCluster("heron", "stoat", "vole"),
    ]);
    const token = (
      await type(old[0], "blanket token create --scope read --name grafana")
    ).out.trim();
    await type(
      old[0],
      `echo hunter2 | blanket secret set PASSWORD; blanket apply *.toml; blanket pool set db 4
    blanket schedule add tick '@every 1s' --type secretive
    blanket schedule add off '@every 1s' --paused -- '${log("off")}'
    blanket submit flow --name flow
    blanket run --name final --after flow -- 'cat inputs/flow/second/p'
    blanket submit member --array 1-100 --name array`,
    );
    await eventually("the array is under way", async () => starts().includes("member 20"), 60_000);
    await type(old[1], "BLANKET_BACKUP_PASSPHRASE=frogs blanket backup saved");
    expect(statSync(join(place, "saved")).mode & 0o777).toBe(0o600);
    await Promise.all(old.map((node) => node.dispose()));
    write("starts", "");

    await type(fresh[0], "BLANKET_BACKUP_PASSPHRASE=toads blanket restore saved", 2);
    expect(await get(fresh[0], "/task/")).toEqual([]);
    await type(fresh[0], "BLANKET_BACKUP_PASSPHRASE=frogs blanket restore saved");
    write("gate", "");
    const { out } = await type(
      fresh[1],
      "blanket why array; blanket why final; blanket doctor || true",
    );
    expect(out.match(/blanket restore --resume/g)).toHaveLength(3);
    const done = await get(fresh[2], `/task/?parent=array&states=SUCCESS&limit=500`);
    expect(done.length).toBeGreaterThan(10);
    expect(starts()).toEqual([]);

    await type(fresh[2], "blanket restore --resume; blanket wait array final");
    await eventually("the schedule ticks", async () => starts().includes("secret hunter2"));
    const members = [
      ...done.map(({ item }) => `member ${item}`),
      ...starts().filter((line) => line.startsWith("member")),
    ];
    expect([members.length, new Set(members).size]).toEqual([100, 100]);
    expect(starts().filter((line) => line === "off" || line === "first")).toEqual([]);
    expect((await type(fresh[1], `BLANKET_TOKEN=${token} blanket logs final`)).out).toBe("frogs\n");
    expect(await get(fresh[1], "/pool/db")).toMatchObject({ limit: 4, holders: [] });
  },
);

test(
  "a scheduled backup restores results and outputs, and a bad file changes nothing",
  { timeout: 120_000 },
  async () => {
    const place = await tempDirectory();
    const type = terminalIn(place);
    const command = `BLANKET_BACKUP_PASSPHRASE=$PASSWORD ${launcher} backup --results ${place}/locked`;
    writeFileSync(join(place, "nightly.toml"), `command = '${command}'\nsecrets = ["PASSWORD"]`);
    const [old, fresh, other] = await Promise.all(["rabbit", "heron", "vole"].map(startNode));
    await type(
      old,
      `echo hunter2 | blanket secret set PASSWORD
    blanket run --name prod --output o --wait -- 'head -c 300000 /dev/urandom > o; echo said'
    blanket get prod --file o
    blanket apply nightly.toml; blanket schedule add nightly '0 3 1 1 *' --type nightly
    blanket schedule run nightly --wait
    blanket backup --no-secrets saved
    head -c -9 saved > short; cp saved flipped
    printf xx | dd of=flipped bs=1 seek=5000 conv=notrunc`,
    );
    await type(old, "gunzip < locked | grep hunter2", 1);
    await type(old, "blanket restore saved", 5);
    for (const bad of ["short", "flipped", "o"]) await type(fresh, `blanket restore ${bad}`, 2);
    expect(await get(fresh, "/ops/status/")).not.toHaveProperty("restore");

    expect((await type(fresh, "blanket restore locked", 1)).err).toContain("the secret PASSWORD");
    await type(
      fresh,
      "BLANKET_BACKUP_PASSPHRASE=hunter2 blanket restore locked; blanket restore --resume",
    );
    expect(await get(fresh, "/task/?schedule=nightly")).toMatchObject([{ state: "STOPPED" }]);
    expect(await createCli(fresh.url).output("logs", "prod")).toBe("said\n");
    const dependent = `blanket run --after prod --wait -- cmp inputs/prod/o ${place}/o`;
    await type(fresh, dependent);

    // An export is no backup and says so, but its tarballs also supply the outputs.
    const imported = "echo x | blanket secret set PASSWORD; blanket import moved";
    expect((await type(old, "blanket export moved")).err).toContain("access tokens and secrets");
    expect((await type(other, imported)).err).toContain("access tokens and secrets");
    await type(other, dependent);
    expect((await type(other, "blanket restore saved")).err).toContain("the secret PASSWORD");

    const before = readFileSync(join(place, "saved"));
    await old.dispose();
    await type(old, "blanket backup saved", 3);
    expect(readFileSync(join(place, "saved")).equals(before)).toBe(true);
    expect(readdirSync(place).filter((name) => name.startsWith("."))).toEqual([]);
  },
);
