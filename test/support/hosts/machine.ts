import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { fileURLToPath } from "node:url";

import { killAllOf } from "./processes-of.ts";

/** A machine of its own as far as network and host name go, on the real one's disk. */
export interface Machine {
  readonly name: string;
  /** The process that holds it. */
  readonly pid: number;
  /** Arguments of `nsenter` that lead there; the command that follows becomes the same process. */
  readonly enter: readonly string[];
  /** Runs a command there until it ends, and gives what it prints. */
  run(command: string, input?: string): string;
  /** Lets the tests reach what listens at 127.0.0.1 there, at the port of the same number. */
  open(port: number): Promise<void>;
  /** Ends all that runs there, as a power cut would. */
  killAll(): void;
  /** Ends the machine. */
  dispose(): Promise<void>;
}

const holder = fileURLToPath(new URL("holder.ts", import.meta.url));

export async function startMachine(name: string): Promise<Machine> {
  const child = spawn("unshare", ["--net", "--uts", process.execPath, holder, name], {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  const { pid } = child;
  const isUp = await Promise.race([
    once(child, "message").then(() => true),
    once(child, "exit").then(() => false),
  ]);
  if (pid === undefined || !isUp) throw new Error(`no machine ${name} could be made`);
  const enter = ["--target", String(pid), "--net", "--uts", "--"];

  function run(command: string, input = ""): string {
    return execFileSync("nsenter", [...enter, ...command.split(" ")], { input, encoding: "utf8" });
  }

  // The pid of a holder that has ended may belong to another machine by now.
  const isHeld = () => child.exitCode === null && child.signalCode === null;

  run("ip link set lo up");
  return {
    name,
    pid,
    enter,
    run,
    async open(port) {
      const server = createServer().listen(port, "127.0.0.1");
      await once(server, "listening");
      await new Promise<void>((resolve, reject) => {
        child.send(port, server, (error) => (error === null ? resolve() : reject(error)));
      });
      server.close();
    },
    killAll() {
      if (isHeld()) killAllOf(pid);
    },
    async dispose() {
      if (!isHeld()) return;
      killAllOf(pid);
      child.kill("SIGKILL");
      await once(child, "exit");
    },
  };
}
