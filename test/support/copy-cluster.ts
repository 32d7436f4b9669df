import type { TaskId } from "../../src/core/ids.ts";
import type { NodeRetention } from "../../src/core/spec/retention.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import { environmentOf } from "../sim/host/program.ts";
import { startVirtualCluster } from "./virtual-cluster.ts";

export const names = ["rabbit", "otter", "badger", "stoat"] as const;
export type Name = (typeof names)[number];

/** 20,000 bytes in lines of 10. */
export const longLog = Array.from({ length: 2_000 }, (_, n) => `line ${1_000 + n}\n`).join("");

export async function textOf(bytes: AsyncIterable<Uint8Array> | undefined): Promise<string> {
  return Buffer.concat(await Array.fromAsync(bytes ?? [])).toString();
}

/** Four nodes in virtual time, each with its name as a tag, and helpers for their tasks' files. */
export async function startCopyCluster(retention: NodeRetention = {}) {
  const member = (name: Name) => ({ tags: [name], retention });
  const cluster = await startVirtualCluster({
    rabbit: member("rabbit"),
    otter: member("otter"),
    badger: member("badger"),
    stoat: member("stoat"),
  });
  const { machines, ask, until } = cluster;
  const find = (via: Name, id: string) => ask(via, (control) => control.find(id));

  /** Each attempt writes `longLog`, its number to stderr, and a result file. */
  async function run(on: Name, exits: readonly number[], fields: Partial<Submission> = {}) {
    const environment = environmentOf(1_000, exits, false);
    const id = (await cluster.submit(on, 0, { tags: [on], environment, ...fields })).id as TaskId;
    for (let attempt = 1; attempt <= exits.length; attempt += 1) {
      await until(`attempt ${attempt} runs`, async () => {
        const task = await find(on, id);
        return task.attempt === attempt && task.state === "RUNNING";
      });
      const files = machines[on].files();
      files.write(id, "blanket.stdout.log", longLog);
      files.write(id, "blanket.stderr.log", `attempt ${attempt}\n`);
      files.write(id, "out/report", `report ${attempt}`);
    }
    await until("the attempt ends", async () => (await find(on, id)).state !== "RUNNING");
    return id;
  }

  return {
    ...cluster,
    find,
    run,
    /** The task's copies as soon as `via` knows of this many. */
    copies: (via: Name, id: string, count: number, holds?: "all" | "tail") =>
      until(`${via} knows ${count} copies`, async () => {
        const all = (await find(via, id)).copies ?? [];
        const found = all.filter((copy) => copy.holds === (holds ?? copy.holds));
        return found.length === count && found.map(({ node }) => node as Name);
      }),
    log: (via: Name, id: string, stream: "stdout" | "stderr" = "stdout", attempt?: number) =>
      ask(via, async (control) => {
        let isTailOnly = false;
        const file = await control.rawLog(id, stream, 0, attempt, () => (isTailOnly = true));
        return { text: await textOf(file?.read()), isTailOnly };
      }),
    report: (via: Name, id: string, attempt?: number) =>
      ask(via, async (control) => {
        const found = await control.result(id, "out/report", attempt);
        return textOf(found.kind === "file" ? found.read() : undefined);
      }),
    /** Kills the node and removes it from the cluster through `via`. */
    async remove(name: Name, via: Name) {
      machines[name].killDaemon();
      await cluster.sees(via, name, "dead");
      await ask(via, (control) => control.removeNode(name));
      await cluster.pass(3_000);
    },
    /** The machines that have any file of the task. */
    async onDisk(id: TaskId) {
      const found: Name[] = [];
      for (const name of names) {
        if ((await machines[name].files().ids()).includes(id)) found.push(name);
      }
      return found;
    },
  };
}

export function others(...excluded: readonly Name[]): readonly Name[] {
  return names.filter((name) => !excluded.includes(name));
}
