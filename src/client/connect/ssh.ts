// Each connection is an `ssh -W` to the node's loopback port. No port opens on this machine, and on
// the other one the socket belongs to the user who logged in.

import type { ChildProcess } from "node:child_process";
import type { Agent, ClientRequest } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import { limits } from "../../core/limits.ts";
import { defaultUrl } from "../base-url.ts";
import { sshError } from "../failures.ts";
import { socketOf, spawnSsh } from "./ssh-process.ts";

export interface Tunnel {
  /** The node's address on its own machine. */
  readonly base: string;
  readonly agent: Agent;
  /** A connection outside the pool, whose ssh outlasts a stream's limit on silence. */
  connectPatiently(): Socket;
  /** Rejects with what ssh printed before this request's connection ended. */
  fail(sent: ClientRequest, cause: Error): Promise<never>;
  /** Takes an endless response out of the pool, so that other requests do not wait for it. */
  setAside(sent: ClientRequest): void;
  close(): void;
}

/** sshd refuses more than 10 logins at once. */
const socketsMax = 6;
const aliveSeconds = 15;
const complaintLengthMax = 1_000;
/** The master of a shared connection may outlive ssh, and keep its stderr open. */
const complaintMsMax = 500;

/** `command` is a shell command such as `ssh -i key`. */
export function createTunnel(url: string, command: string): Tunnel {
  const { username, hostname, port, pathname } = new URL(url);
  const target = `127.0.0.1:${pathname.slice(1) || new URL(defaultUrl).port}`;
  const words = [
    ["-o", "ConnectTimeout=20", "-o", `ServerAliveInterval=${aliveSeconds}`, "-W", target],
    username === "" ? [] : ["-l", decodeURIComponent(username)],
    port === "" ? [] : ["-p", port],
    ["--", hostname.replace(/^\[(.*)\]$/, "$1")],
  ].flat();
  const children = new Set<ChildProcess>();
  const complaints = new WeakMap<Socket, () => Promise<string>>();
  const close = (): void => {
    for (const child of children) child.kill();
  };
  const http = process.getBuiltinModule("node:http");
  const agent = new http.Agent({ keepAlive: true, maxSockets: socketsMax });
  function connect(options: readonly string[]): Socket {
    const { child, socket, complaint } = startSsh(command, [...options, ...words]);
    if (children.add(child).size === 1) process.on("exit", close);
    socket.once("close", () => {
      child.kill();
      children.delete(child);
      if (children.size === 0) process.off("exit", close);
    });
    complaints.set(socket, complaint);
    return socket;
  }
  agent.createConnection = () => connect([]);
  return {
    base: `http://${target}`,
    agent,
    connectPatiently() {
      const count = Math.ceil(limits.streamSilenceMsMax / 1_000 / aliveSeconds) + 1;
      return connect(["-o", `ServerAliveCountMax=${count}`]);
    },
    async fail({ socket }, cause) {
      throw sshError(url, (socket && (await complaints.get(socket)?.())) ?? "", cause);
    },
    setAside(sent) {
      sent.shouldKeepAlive = false;
      sent.socket?.emit("agentRemove");
    },
    close,
  };
}

function startSsh(command: string, words: readonly string[]) {
  // ssh survives Ctrl-C, because the command may still have to cancel its task.
  const child = spawnSsh(command, words, "trap '' INT; ");
  const socket = socketOf(child);
  const { stderr } = child;
  let said = "";
  stderr
    .setEncoding("utf8")
    .on("data", (text) => (said = (said + text).slice(-complaintLengthMax)));
  const ended = new Promise((resolve) => stderr.once("close", resolve));
  child.unref();
  stderr.unref();
  async function complaint(): Promise<string> {
    const over = new AbortController();
    await Promise.race([ended, sleep(complaintMsMax, undefined, over)]);
    over.abort();
    return said
      .trim()
      .split(/\.?\s*\n/)
      .slice(-2)
      .join("; ")
      .replace(/\.$/, "");
  }
  return { child, socket, complaint };
}
