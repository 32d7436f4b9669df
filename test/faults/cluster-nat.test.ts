/**
 * Goal: machines behind separate NATs form one cluster with no extra flags, and survive the loss of
 * a relay. A node that can only dial out keeps its tasks when its connections are reset.
 * Method: real nodes in network namespaces, with nftables masquerading. Skipped if no namespaces
 * can be created.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "vitest";

import { createCli } from "../support/cli.ts";
import { untilVoters } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startHostCluster } from "../support/hosts/host-cluster.ts";
import { refuseInbound, resetOutbound } from "../support/hosts/nat.ts";
import { parted } from "../support/hosts/network.ts";
import { startSites, viewFrom } from "../support/hosts/sites.ts";
import { createWitness } from "../support/hosts/witness.ts";
import { needsNamespaces } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";

const interruptionMsMax = 15_000;
const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "blanket-nat-"));
  ends.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Prints a numbered line ten times a second until `stop` exists, and then writes a file. */
function counting(stop: string): Record<string, unknown> {
  const script = `n=0; until [ -e ${stop} ]; do echo $((++n)); sleep 0.1; done; hostname > where`;
  return { type: "bash_task", tags: ["office"], environment: { DEFAULT_COMMAND: script } };
}

describe("two machines behind separate NATs", () => {
  needsNamespaces();
  it("run a task, follow its log and fetch its files", { tags: "smoke" }, async () => {
    const { home } = await startSites(ends);
    const cli = createCli(home.url);
    const place = newDirectory();
    const { id } = await home.submit(counting(join(place, "stop")));
    const following = cli.start(["logs", "--follow", id]);
    await eventually("the log arrives", () => following.out().includes("3\n"), 60_000);
    writeFileSync(join(place, "stop"), "");
    expect((await following.ended).code).toBe(0);
    await cli.output("get", id, join(place, "got"));
    expect(readFileSync(join(place, "got", "where"), "utf8")).toBe("office\n");

    const listed = await cli.output("ls", "nodes");
    expect(listed).toMatch(/^office .* via server /m);
    expect(listed).toMatch(/^server .* direct /m);
    expect((await cli.blanket("doctor")).out).toMatch(/office: .*relayed through server/);
    const metrics = await (await home.request("GET", "/metrics")).text();
    expect(metrics).toContain('blanket_peer_relayed{node="office"} 1');
    expect(metrics).toContain('blanket_peer_relayed_connections{node="server"} 1');
  });

  it("reconnect after a clean restart of the server, which cannot dial them", async () => {
    const { server, home } = await startSites(ends);
    await server.kill("SIGTERM");
    await eventually("it has left", async () => (await viewFrom(home, "server")).state === "left");
    const restarted = await server.restart();
    ends.push(() => restarted.dispose());
    const isBack = async () => (await viewFrom(home, "server")).state === "alive";
    await eventually("home reaches the server", isBack, 60_000);
    const isRelayed = async () => (await viewFrom(home, "office")).relay === "server";
    expect(await eventually("home reaches the office", isRelayed, 60_000)).toBe(true);
  });

  it.each(["killed", "silent"])("move to another relay when theirs is %s", async (fault) => {
    const { network, serverHost, server, home, office, startSpare } = await startSites(ends);
    await startSpare();
    await Promise.all([home, office].map(untilVoters));
    await eventually(
      "both are connected to the spare",
      async () => {
        const views = await Promise.all([home, office].map((node) => viewFrom(node, "spare")));
        return views.every(({ connection }) => connection === "direct");
      },
      60_000,
    );
    const cli = createCli(home.url);
    const place = newDirectory();
    const { id } = await home.submit(counting(join(place, "stop")));
    const following = cli.start(["logs", "--follow", id]);
    await eventually("the log arrives", () => following.out().includes("3\n"), 60_000);

    await eventually("new tasks get the directly connected voters", async () => {
      const { voters } = await home.submit({ type: "echo_task", tags: ["nobody"] });
      return voters.toSorted().join() === "home,server,spare";
    });

    const others = network.hosts.filter((host) => host !== serverHost);
    if (fault === "killed") await server.kill("SIGKILL");
    else await network.have(...parted([serverHost], others));
    const lostAt = performance.now();
    const states = new Set<string>();
    await eventually(
      "home reaches the office through the spare",
      async () => {
        const { state, relay } = await viewFrom(home, "office");
        states.add(state);
        return relay === "spare";
      },
      60_000,
    );
    const linkMs = performance.now() - lostAt;
    const { length } = following.out();
    await eventually("the log continues", () => following.out().length > length, 60_000);
    const logMs = performance.now() - lostAt;
    console.log(
      `relay ${fault}: link back in ${Math.round(linkMs)} ms, log in ${Math.round(logMs)} ms`,
    );
    expect(logMs).toBeLessThan(interruptionMsMax);
    expect(states).not.toContain("dead");

    writeFileSync(join(place, "stop"), "");
    expect((await following.ended).code).toBe(0);
    const lines = following.out().trimEnd().split("\n").map(Number);
    expect(lines).toEqual(lines.map((_, index) => index + 1));
    await cli.output("get", id, join(place, "got"));
    expect(readFileSync(join(place, "got", "where"), "utf8")).toBe("office\n");
    const next = await home.submit({ type: "echo_task", tags: ["office"] });
    expect(await home.reaches(next.id, "SUCCESS")).toMatchObject({ node: "office" });
  });
});

describe("a node that can only dial out and has the highest id", () => {
  needsNamespaces();
  it("redials at once after a reset, and keeps its rerun task", async () => {
    const witness = createWitness();
    ends.push(witness.dispose);
    const cluster = await startHostCluster(["rabbit", "otter", "fox"], ["--types", witness.types]);
    ends.push(cluster.dispose);
    const known = await Promise.all(
      cluster.hosts.map(async (host, index) => {
        const node = cluster.nodes[index] as TestNode;
        return { host, node, id: (await viewFrom(node, host.name)).id };
      }),
    );
    const [lowest, , highest] = known.toSorted((a, b) => (a.id < b.id ? -1 : 1));
    if (lowest === undefined || highest === undefined) throw new Error("a node is missing");
    const { name } = highest.host;
    await highest.node.kill("SIGTERM");
    refuseInbound(highest.host);
    const laptop = await cluster.restart(highest.host);
    await untilVoters(laptop);
    await laptop.request("POST", "/worker/", { tags: ["laptop", "bash"] });
    const { id } = await laptop.submit({
      type: "rerun",
      tags: ["laptop"],
      environment: { RUNS_FOR: "20" },
    });
    expect((await laptop.reaches(id, "RUNNING")).voters).toHaveLength(3);

    resetOutbound(highest.host);
    const states = new Set<string>();
    let connectedAt = performance.now();
    let gapMs = 0;
    await eventually(
      "the task ends",
      async () => {
        const { state, connection } = await viewFrom(lowest.node, name);
        states.add(state);
        gapMs = Math.max(gapMs, performance.now() - connectedAt);
        if (connection !== undefined) connectedAt = performance.now();
        return witness.read().get(id)?.at(-1)?.what === "end";
      },
      120_000,
    );
    console.log(`disconnected for at most ${Math.round(gapMs)} ms`);
    expect(states).not.toContain("dead");
    expect(gapMs).toBeLessThan(8_000);
    expect(
      witness
        .read()
        .get(id)
        ?.map(({ what }) => what),
    ).toEqual(["start", "end"]);
  });
});
