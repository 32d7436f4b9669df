import { spawn } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { launcher } from "../../../../test/support/cli.ts";
import { eventually } from "../../../../test/support/eventually.ts";
import { type Host, startHostNetwork } from "../../../../test/support/hosts/network.ts";
import { startSshd } from "../../../../test/support/hosts/ssh-hosts.ts";
import { inDirectory } from "../../bench-node.ts";
import { run } from "../../command.ts";
import { nodeArgs } from "../with-cluster.ts";

/** A client that talks to `n1`, some nodes, and an sshd on each node's machine. */
export interface Site {
  readonly directory: string;
  readonly client: Host;
  readonly nodes: readonly SiteNode[];
  /**
   * Runs bash on the client. It has `blanket`, which is `$PROGRAM`, `scp` and `rsync`. `$FAR` is on
   * n3's machine.
   */
  shell(script: string): Promise<string>;
  /** All that any machine has sent so far, with headers. */
  sentBytes(): number;
}

export interface SiteNode {
  readonly name: string;
  readonly host: Host;
  readonly pid: number;
  /** The name of its machine for `ssh`. */
  readonly sshName: string;
}

interface Layout {
  /** With a rate, each has its own machine and link. Otherwise they share one loopback. */
  readonly rate?: string;
  /** The rate limits only the client's link. */
  readonly hasFastNodes?: boolean;
  readonly size?: number;
  readonly slots?: number;
  readonly checkout?: string | undefined;
}

export function withSite<T>(layout: Layout, act: (site: Site) => Promise<T>): Promise<T> {
  const { rate, hasFastNodes, size = 3, slots = 2, checkout } = layout;
  const names = Array.from({ length: size }, (_, index) => `n${index + 1}`);
  return inDirectory(async (directory) => {
    const network = await startHostNetwork(rate ? ["laptop", ...names] : ["one"]);
    try {
      const hosts: readonly Host[] = network.hosts;
      const hostOf = (index: number) => hosts[rate ? index : 0] as Host;
      const client = hostOf(0);
      const slowHosts = hasFastNodes ? [client] : hosts;
      for (const host of rate ? slowHosts : [])
        host.run(`tc qdisc add dev eth0 root tbf rate ${rate} burst 64kb latency 50ms`);
      const program = checkout === undefined ? launcher : join(checkout, "bin/blanket");
      // One machine has room for only one sshd.
      const numbers = rate ? names.map((_, index) => index + 1) : [3];
      const servers = numbers.map((index) => ({ ...hostOf(index), name: sshNameOf(index) }));
      const ssh = await startSshd(directory, servers);
      const env: NodeJS.ProcessEnv = {
        ...process.env,
        XDG_CACHE_HOME: join(directory, "cache"),
        XDG_STATE_HOME: join(directory, "state"),
        BLANKET_URL: `http://${hostOf(1).address}:8701`,
        PROGRAM: program,
        FAR: `root@${sshNameOf(3)}:${directory}/far-files`,
        RSYNC_RSH: ssh.join(" "),
      };
      const cwd = join(directory, "client");
      mkdirSync(cwd);
      const prelude = `blanket() { "$PROGRAM" "$@"; }; scp() { command scp -qO ${ssh.slice(1).join(" ")} "$@"; }`;
      const shell = (script: string) =>
        run("nsenter", [...client.enter, "bash", "-ec", `${prelude}\n${script}`], { env, cwd });
      const nodes = await startNodes({ directory, program, env, size, slots, shell, hostOf });
      const sentBytes = () => hosts.reduce((sum, host) => sum + trafficOf(host).sentBytes, 0);
      return await act({ directory, client, nodes, shell, sentBytes });
    } finally {
      await network.dispose();
    }
  });
}

function sshNameOf(index: number): string {
  return `machine${index}`;
}

interface Setup extends Pick<Site, "directory" | "shell"> {
  readonly program: string;
  /** Gets the first node's token. */
  readonly env: NodeJS.ProcessEnv;
  readonly size: number;
  readonly slots: number;
  hostOf(index: number): Host;
}

async function startNodes(setup: Setup): Promise<readonly SiteNode[]> {
  const { directory, program, env, size, slots, shell, hostOf } = setup;
  function start(index: number, ...more: readonly string[]): SiteNode {
    const host = hostOf(index);
    const name = `n${index}`;
    const places = ["--http", `0.0.0.0:870${index}`, "--listen", `${host.address}:871${index}`];
    const args = ["--name", name, "--data", join(directory, name), ...places, ...more];
    const words = [...host.enter, program, "node", ...nodeArgs(directory, slots), ...args];
    const { pid = NaN } = spawn("nsenter", words, { stdio: "ignore" });
    return { name, host, pid, sshName: sshNameOf(index) };
  }
  const nodes = [start(1)];
  const onFirst = (words: string) =>
    run("nsenter", [...hostOf(1).enter, program, ...words.split(" "), "-u", "127.0.0.1:8701"]);
  const token = await eventually("n1 serves", () => onFirst("token"));
  env["BLANKET_TOKEN"] = (await onFirst("token create --scope admin --name bench")).trim();
  while (nodes.length < size) nodes.push(start(nodes.length + 1, "--join", token.trim()));
  await eventually("a task has three voters", async () => {
    const task = JSON.parse(await shell("blanket run -t node:n3 --wait --json -- true"));
    return task.voters.length === 3;
  });
  return nodes;
}

/** What has passed through the machine's interfaces so far, with headers. */
export function trafficOf({ pid }: Host) {
  const rows = readFileSync(`/proc/${pid}/net/dev`, "utf8").trim().split("\n").slice(2);
  const total = (column: number) =>
    rows.reduce((sum, row) => sum + Number(row.trim().split(/[\s:]+/)[column]), 0);
  return { receivedBytes: total(1), sentBytes: total(9) };
}
