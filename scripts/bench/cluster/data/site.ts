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

/** A client that talks to `n1`, the nodes `n1` to `n3`, and an sshd on the machine of `n3`. */
export interface Site {
  readonly directory: string;
  /** Runs bash on the client. It has `blanket`, `scp` and `rsync`, and `$FAR` on n3's machine. */
  shell(script: string): Promise<string>;
  /** All that any machine has sent so far, with headers. */
  sentBytes(): number;
}

/** With a `rate`, all four have their own machine and link. Otherwise they share one loopback. */
export function withSite<T>(
  { rate, checkout }: { readonly rate?: string; readonly checkout?: string | undefined },
  act: (site: Site) => Promise<T>,
): Promise<T> {
  return inDirectory(async (directory) => {
    const network = await startHostNetwork(rate ? ["laptop", "n1", "n2", "n3"] : ["one"]);
    try {
      const hosts: readonly Host[] = network.hosts;
      const hostOf = (index: number) => hosts[rate ? index : 0] as Host;
      for (const host of rate ? hosts : [])
        host.run(`tc qdisc add dev eth0 root tbf rate ${rate} burst 64kb latency 50ms`);
      const program = checkout === undefined ? launcher : join(checkout, "bin/blanket");
      const ssh = await startSshd(directory, [{ ...hostOf(3), name: "far" }]);
      const env: NodeJS.ProcessEnv = {
        ...process.env,
        XDG_CACHE_HOME: join(directory, "cache"),
        XDG_STATE_HOME: join(directory, "state"),
        BLANKET_URL: `http://${hostOf(1).address}:8701`,
        FAR: `root@far:${directory}/far-files`,
        RSYNC_RSH: ssh.join(" "),
      };
      const cwd = join(directory, "client");
      mkdirSync(cwd);
      const prelude = `blanket() { ${program} "$@"; }; scp() { command scp -qO ${ssh.slice(1).join(" ")} "$@"; }`;
      const shell = (script: string) =>
        run("nsenter", [...hostOf(0).enter, "bash", "-ec", `${prelude}\n${script}`], { env, cwd });
      await startNodes({ directory, program, env, shell, hostOf });
      const sentBytes = () => hosts.reduce((sum, host) => sum + sentBy(host), 0);
      return await act({ directory, shell, sentBytes });
    } finally {
      await network.dispose();
    }
  });
}

interface Setup extends Pick<Site, "directory" | "shell"> {
  readonly program: string;
  /** Gets the first node's token. */
  readonly env: NodeJS.ProcessEnv;
  hostOf(index: number): Host;
}

async function startNodes({ directory, program, env, shell, hostOf }: Setup): Promise<void> {
  function start(index: number, ...more: readonly string[]): void {
    const [{ enter, address }, name] = [hostOf(index), `n${index}`];
    const places = ["--http", `0.0.0.0:870${index}`, "--listen", `${address}:871${index}`];
    const args = ["--name", name, "--data", join(directory, name), ...places, ...more];
    spawn("nsenter", [...enter, program, "node", ...nodeArgs(directory, 2), ...args], {
      stdio: "ignore",
    });
  }
  start(1);
  const onFirst = (words: string) =>
    run("nsenter", [...hostOf(1).enter, program, ...words.split(" "), "-u", "127.0.0.1:8701"]);
  const token = await eventually("n1 serves", () => onFirst("token"));
  env["BLANKET_TOKEN"] = (await onFirst("token create --scope admin --name bench")).trim();
  for (const index of [2, 3]) start(index, "--join", token.trim());
  await eventually("a task has three voters", async () => {
    const task = JSON.parse(await shell("blanket run -t node:n3 --wait --json -- true"));
    return task.voters.length === 3;
  });
}

function sentBy({ pid }: Host): number {
  const rows = readFileSync(`/proc/${pid}/net/dev`, "utf8").trim().split("\n").slice(2);
  return rows.reduce((sum, row) => sum + Number(row.trim().split(/[\s:]+/)[9]), 0);
}
