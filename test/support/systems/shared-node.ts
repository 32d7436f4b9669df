/** A real root node with `accounts`, whose users exist only in its own mount namespace. */

import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";

import { launcher } from "../cli.ts";
import { startTestNode } from "../node.ts";
import { systemDirectory } from "./box.ts";

export const userIds = {
  root: 0,
  worker: 901,
  service: 902,
  alice: 4_101,
  bob: 4_102,
  boss: 4_103,
  guest: 4_104,
};

export interface Who {
  readonly user: keyof typeof userIds;
  readonly token?: string;
  /** The address that they call. Default: loopback. */
  readonly host?: string;
  readonly headers?: readonly string[];
}

export const accountSettings = 'task_user = "worker"\naccounts = ["@lab"]\nlocal_group = "bosses"';

/** The command that starts `blanket` with those users. */
export function withUsers(directory: string): readonly string[] {
  const users = Object.entries(userIds);
  const passwd = users.map(([name, id]) => `${name}:x:${id}:${id}::${directory}:/bin/sh`);
  const own = users.map(([name, id]) => `${name}:x:${id}:`);
  const groups = [...own, "lab:x:4000:root,worker,service,alice,bob,boss", "bosses:x:4001:boss"];
  fs.writeFileSync(join(directory, "passwd"), `${passwd.join("\n")}\n`);
  fs.writeFileSync(join(directory, "group"), `${groups.join("\n")}\n`);
  const script = 'for f in passwd group; do mount --bind "$0/$f" /etc/$f; done; exec "$@"';
  return ["unshare", "--mount", "sh", "-ec", script, directory, launcher];
}

export async function startSharedNode(types: Readonly<Record<string, string>>, tables = "") {
  const directory = systemDirectory("shared");
  const config = join(directory, "node.conf");
  fs.writeFileSync(config, `${accountSettings}\nname = "rabbit"\nslots = 12\n${tables}`);
  const node = await startTestNode({
    program: withUsers(directory),
    dataDirectory: join(directory, "data"),
    cwd: directory,
    host: "0.0.0.0",
    args: ["--config", config],
  });

  /**
   * Sends `METHOD /path` with curl as a real user. A stream of events is cut once it has carried a
   * task's progress.
   */
  function call(
    { user, token, host = "127.0.0.1", headers = [] }: Who,
    route: string,
    body?: object | string,
  ) {
    const [method = "", path = ""] = route.split(" ");
    const args = [
      ["-sN", "--noproxy", "*", "--max-time", "60", "-w", "%{stderr}%{http_code}"],
      ["-X", method, `http://${host}:${node.port}${path}`],
      [...headers, ...(token ? [`Authorization: Bearer ${token}`] : [])].flatMap((h) => ["-H", h]),
      typeof body === "object" ? ["--json", JSON.stringify(body)] : [],
      typeof body === "string" ? ["-H", "Content-Type: text/plain", "--data-binary", body] : [],
    ].flat();
    const options = { uid: userIds[user], gid: userIds[user], cwd: "/", maxBuffer: 2 ** 26 };
    return new Promise<{ status: number; text: string }>((resolve) => {
      const { stdout } = execFile("curl", args, options, (_cut, text, status) =>
        resolve({ status: Number(status), text }),
      );
      if (!path.startsWith("/events")) return;
      let events = "";
      stdout?.on("data", (chunk: string) => {
        events += chunk;
        if (/^event: task:progress\n[^]*\n\n/m.test(events)) stdout.destroy();
      });
    });
  }

  /** The JSON of a request that must succeed. */
  async function ask(...request: Parameters<typeof call>) {
    const { status, text } = await call(...request);
    if (status < 200 || status >= 300) throw new Error(`${request[1]}: ${status} ${text}`);
    return JSON.parse(text);
  }

  await ask({ user: "root" }, "PUT /secret/PASSWORD", { value: "correct horse" });
  for (const [name, toml] of Object.entries(types))
    await ask({ user: "root" }, `PUT /task_type/${name}`, { toml });

  async function stop() {
    await node.dispose();
    fs.rmSync(directory, { recursive: true, force: true });
  }
  return { node, directory, call, ask, stop };
}
