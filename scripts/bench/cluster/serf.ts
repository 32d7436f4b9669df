import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";

import { eventually } from "../../../test/support/eventually.ts";
import { freePort } from "../../../test/support/node.ts";

/** Agents of serf, which tell of a node's death as ours do, beside them on loopback. */
export interface Serf {
  /** Seconds from the signal to one of them until all others have called it failed. */
  timeDeath(signal: "SIGKILL" | "SIGSTOP"): Promise<number>;
  stop(): Promise<void>;
}

interface Agent {
  readonly name: string;
  readonly child: ChildProcess;
  /** When it told what, by `performance.now()`. */
  readonly told: { readonly at: number; readonly line: string }[];
}

const toldWithinMs = 120_000;

/** Starts that many as they are by default. They end with this process, however it ends. */
export async function startSerf(size: number): Promise<Serf> {
  const seed = await freePort();
  const agents: Agent[] = [];
  let started = 0;

  async function add(): Promise<void> {
    const port = agents.length === 0 ? seed : await freePort();
    started += 1;
    const agent = startAgent(`serf${started}`, port, await freePort(), seed);
    agents.push(agent);
    const others = agents.filter((other) => other !== agent);
    await eventually(
      `all know ${agent.name}`,
      () =>
        others.every(
          ({ told }) => recordHeartbeat(told, "EventMemberJoin", agent.name) !== undefined,
        ),
      toldWithinMs,
    );
  }

  for (let count = 0; count < size; count += 1) await add();

  return {
    async timeDeath(signal) {
      // Never the first: the next one joins by it.
      const [victim] = agents.splice(1, 1);
      if (victim === undefined) throw new Error("No Serf agent is left to stop.");
      const since = performance.now();
      victim.child.kill(signal);
      const last = await eventually(
        `all agents report ${victim.name} as failed`,
        () => {
          const times = agents.map(({ told }) =>
            recordHeartbeat(told, "EventMemberFailed", victim.name),
          );
          return times.every((at) => at !== undefined) && Math.max(...times);
        },
        toldWithinMs,
      );
      await end(victim);
      await add();
      return (last - since) / 1_000;
    },
    async stop() {
      await Promise.all(agents.map(end));
    },
  };
}

function startAgent(name: string, port: number, rpcPort: number, seed: number): Agent {
  const args = ["--pdeathsig", "KILL", "serf", "agent", `-node=${name}`, `-bind=127.0.0.1:${port}`];
  args.push(`-rpc-addr=127.0.0.1:${rpcPort}`);
  if (port !== seed) args.push(`-join=127.0.0.1:${seed}`);
  const child = spawn("setpriv", args, { stdio: ["ignore", "pipe", "inherit"] });
  const told: Agent["told"] = [];
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    const at = performance.now();
    told.push(...text.split("\n").map((line) => ({ at, line })));
  });
  return { name, child, told };
}

function recordHeartbeat(told: Agent["told"], event: string, name: string): number | undefined {
  return told.find(({ line }) => line.includes(`${event}: ${name} `))?.at;
}

async function end({ child }: Agent): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill("SIGKILL");
  await ended;
}
