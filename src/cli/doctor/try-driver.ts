// `blanket doctor --driver NAME`. @see docs/batch-systems.md#check-a-site

import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import type { NewTask } from "../../client/submit.ts";
import { isBatchDriver } from "../../core/driver/choice.ts";
import type { Finding } from "../../core/health/finding.ts";
import { causeOf } from "../../core/task/cause-of.ts";
import { isFinal, statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { findingOn } from "../../present/health/finding.ts";
import { shortId } from "../present/short-id.ts";
import { failureText } from "../present/task-detail.ts";
import { say } from "../terminal/terminal.ts";

/** It reports through its log, which the node can read only if it shares the task's directory. */
const script = `trap 'echo cancel=yes; exit' TERM
mkdir probe && ! mkdir probe 2>/dev/null && echo 1 >probe/a && mv probe/a probe/b && echo locks=yes
[ -d "$HOME" ] && echo "home=$HOME"
type module >/dev/null 2>&1 && echo module=yes
echo "host=$(uname -n)"
sleep 600 & wait`;

/** NFS may hide a write for a minute, and a status call comes every 30 s by default. */
const stepMsMax = 150_000;

interface Trial {
  readonly client: Client;
  readonly id: string;
  readonly signal: AbortSignal;
}

/** Returns what it has seen. @throws an error that says what is wrong */
type Step = (trial: Trial) => Promise<string>;

const steps: Readonly<Record<string, Step>> = {
  async start(trial) {
    let told = "";
    const task = await untilSeen(trial, "", Infinity, async (each) => {
      const { job, startedAt } = each;
      const reason = statedReason(each);
      const cause = causeOf(each);
      if (cause === "no-node" || cause === "type-unavailable") throw new Error(reason ?? cause);
      if (job?.state === "stalled") throw new Error(job.status);
      if (reason && reason !== told) say(harmless(`waiting: ${(told = reason)}`));
      return startedAt === null ? undefined : each;
    });
    return `${task.node} has started the task${task.job?.id ? ` as job ${task.job.id}` : ""}`;
  },
  async "shared directory"(trial) {
    const problem =
      "the node cannot read what the job writes; results/ must be on a shared file system";
    const host = await untilSeen(trial, problem, stepMsMax, () => reported(trial, "host"));
    return `the node reads what the job writes on ${host}`;
  },
  async locks(trial) {
    if (await reported(trial, "locks")) return "mkdir is exclusive there, and files can be renamed";
    throw new Error(
      "mkdir or mv does not work in the task's directory, so jobs cannot take their lock",
    );
  },
  async environment(trial) {
    const [home, hasModules] = [await reported(trial, "home"), await reported(trial, "module")];
    if (home === undefined) throw new Error("the job has no home directory");
    return `HOME is ${home}, and module is ${hasModules ? "" : "not "}available`;
  },
  async status(trial) {
    const problem = "the status command does not list the running job; the node's log may say why";
    await untilSeen(
      trial,
      problem,
      stepMsMax,
      async ({ job }) => job?.state === "running" || undefined,
    );
    return "the status command lists the job as running";
  },
  async cancel(trial) {
    await trial.client.cancelTask(trial.id);
    const problem = "the command did not get TERM when its task was cancelled";
    await untilSeen(trial, problem, stepMsMax, async ({ state }) =>
      state === "STOPPED" ? reported(trial, "cancel") : undefined,
    );
    return "the command got TERM, and has ended";
  },
};

/** Runs one small task. It stops at the first step that fails, and then keeps the task. */
export async function tryDriver(
  client: Client,
  choice: Pick<NewTask, "image" | "driverOptions"> & { readonly driver: string },
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const { driver } = choice;
  const fields = { name: `doctor-${driver}`, timeout: 300, notify: { to: [] } };
  const environment = { DEFAULT_COMMAND: script };
  const { id } = (await client.submit({ type: "bash_task", environment, ...fields, ...choice }))
    .task;
  const findings: Finding[] = [];
  const finding = findingOn("cluster", null);
  for (const [name, step] of Object.entries(steps)) {
    if (name === "status" && !isBatchDriver(driver)) continue;
    try {
      findings.push(finding("ok", "drivers", `${name}: ${await step({ client, id, signal })}`));
    } catch (error) {
      await client.cancelTask(id).catch(() => undefined);
      const text = `${name}: ${signal.aborted ? "interrupted" : (error as Error).message}`;
      return [...findings, finding("bad", "drivers", text, `blanket show ${shortId(id)}`)];
    }
  }
  await client.removeTask(id);
  return findings;
}

async function untilSeen<T>(
  { client, id, signal }: Trial,
  problem: string,
  timeoutMs: number,
  look: (task: TaskView) => Promise<T | undefined>,
): Promise<T> {
  async function check(): Promise<T | undefined> {
    const task = await client.task(id);
    const found = await look(task);
    if (found !== undefined || !isFinal(task.state)) return found;
    if (task.state === "STOPPED") throw new Error(problem || "cancelled");
    throw new Error(`the task ended as ${task.state}: ${failureText(task)}`);
  }
  const found = await until(check, { timeoutMs, signal });
  if (found === undefined) throw new Error(problem);
  return found;
}

async function reported({ client, id }: Trial, key: string): Promise<string | undefined> {
  for await (const item of client.logLines(id, { stream: "stdout" })) {
    if (item.kind === "line" && item.text.startsWith(`${key}=`))
      return item.text.slice(key.length + 1);
  }
  return undefined;
}
