import { Readable } from "node:stream";

import type { RetryOptions } from "../../src/core/group/view.ts";
import type { ArrayRequest } from "../../src/core/spec/array.ts";
import type { Condition } from "../../src/core/spec/dependency.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import type { TaskFilter } from "../../src/core/task/filter.ts";
import { isFinal } from "../../src/core/task/state.ts";
import type { Control } from "../../src/ports/control/control.ts";
import type { Machine } from "../sim/host/machine.ts";
import { environmentOf } from "../sim/host/program.ts";
import { startVirtualCluster, type VirtualMember } from "./virtual-cluster.ts";

export const trio = ["rabbit", "otter", "badger"];

type Texts = Readonly<Record<string, string>>;

/** What a simulated command does. By default, it succeeds after 100 ms. */
interface Behaviour {
  readonly runMs?: number;
  /** The exit code of each attempt. The last one repeats. */
  readonly exits?: readonly number[];
  /** It ignores SIGTERM. */
  readonly isDeaf?: boolean;
  /** The files that it writes. */
  readonly files?: Readonly<Record<string, string>>;
  /** More files, which depend on its variables and on the files that it finds. */
  readonly compute?: (environment: Texts, found: Texts) => Texts;
  /** The lines that it writes to `$BLANKET_OUTPUT`. */
  readonly result?: string;
}

/** A command that really started. */
interface Run {
  /** The task's name or the step's command, followed by `/ITEM` in an array. */
  readonly label: string;
  readonly id: string;
  readonly node: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly startedAt: number;
  /** When it ends unless it is stopped. */
  readonly endsAt: number;
}

const page = { limit: 10_000, offset: 0, newestFirst: false };

export function range(to: number, bounds: Omit<ArrayRequest, "items"> = {}) {
  return { array: { items: { kind: "range", ranges: [[1, to, 1]] }, ...bounds } } as const;
}

export function after(on: Condition, ...tasks: readonly { readonly id: string }[]) {
  return { after: tasks.map(({ id }) => ({ task: id, on })) };
}

/** The largest number of these commands that ran at the same time. */
export function mostAtOnce(runs: readonly Run[]): number {
  const during = (at: number) => runs.filter((run) => run.startedAt <= at && at < run.endsAt);
  return Math.max(...runs.map(({ startedAt }) => during(startedAt).length));
}

/** A virtual cluster whose commands follow `script`, by label, and are recorded in `runs`. */
export async function startGroupCluster(
  names: readonly string[] = trio,
  member: VirtualMember = {},
  byName: Readonly<Record<string, VirtualMember>> = {},
) {
  const cluster = await startVirtualCluster(
    Object.fromEntries(
      names.map((name) => [
        name,
        { slots: 2, tags: [name, `node:${name}`], ...member, ...byName[name] },
      ]),
    ),
  );
  const script: Record<string, Behaviour> = {};
  const runs: Run[] = [];
  for (const machine of Object.values(cluster.machines)) intercept(machine, script, runs);

  /** Asks the named node, or else the first one that serves. */
  function at<T>(act: (control: Control) => Promise<T>, name?: string): Promise<T> {
    const serving = names.find((each) => cluster.machines[each].isServing());
    return cluster.ask(name ?? serving, async (control) => act(control));
  }
  const find = ({ id }, name?: string) => at((control) => control.find(id), name);
  const list = (filter: TaskFilter, name?: string) =>
    at((control) => control.list(filter, page), name);
  async function submit(fields: Partial<Submission>, name?: string) {
    const submission = { type: "plain", environment: {}, tags: [], files: [], ...fields };
    return (await at((control) => control.submit(submission, "test"), name)).task;
  }
  async function apply(name: string, toml: string): Promise<void> {
    await at((control) => control.applyType({ name, toml }, "test"));
    await cluster.pass(1_000);
  }

  return {
    ...cluster,
    script,
    runs,
    at,
    find,
    list,
    apply,
    submit,
    labels: () => runs.map(({ label }) => label),
    runsOf: (name: string) => runs.filter(({ label }) => `${label}/`.startsWith(`${name}/`)),
    started: (label: string) =>
      cluster.until(`${label} starts`, async () => runs.find((run) => run.label === label)),
    /** Submits a task or an array whose label is `name`. */
    job: (name: string, fields: Partial<Submission> = {}, node?: string) =>
      submit({ name, environment: { LABEL: name }, ...fields }, node),
    async workflow(toml: string, fields: Partial<Submission> = {}) {
      await apply("flow", toml);
      return submit({ type: "flow", ...fields });
    },
    ended: (task, name?: string) =>
      cluster.until(`${task.name ?? task.type} ends`, async () => {
        const found = await find(task, name);
        return isFinal(found.state) && found;
      }),
    retry: ({ id }, name?: string) => at((control) => control.retry(id, "test"), name),
    retryWith: ({ id }, options: RetryOptions) =>
      at((control) => control.retry(id, "test", false, undefined, options)),
    /** Stores a file as an upload. */
    async upload(path: string, text: string, name?: string) {
      const blob = await at((control) => control.upload(Readable.from([Buffer.from(text)])), name);
      return { path, ...blob };
    },
    step: async ({ id }, name: string) =>
      (await at((control) => control.steps(id))).find((step) => step.name === name),
    members: ({ id }, filter: TaskFilter = {}, name?: string) =>
      list({ parent: id, ...filter }, name),
    /** The state of each step, by name. */
    async steps({ id }) {
      const steps = await at((control) => control.steps(id));
      return Object.fromEntries(steps.map(({ name, state }) => [name, state]));
    },
    /** A file in the directory of a run. */
    async read({ node, id }: Run, path: string) {
      const file = await cluster.machines[node].files().open(id, path);
      return file && Buffer.concat(await Array.fromAsync(file.read())).toString();
    },
    async restartAll() {
      for (const name of names) cluster.machines[name].killDaemon();
      await cluster.start(...names);
      await cluster.pass(5_000);
    },
    /** Sets all clocks this many days ahead, and waits for retention to run. */
    async age(days: number) {
      for (const { clock } of Object.values(cluster.machines)) clock.set(days * 86_400_000);
      await cluster.pass(125_000);
    },
  };
}

function intercept(machine: Machine, script: Record<string, Behaviour>, runs: Run[]): void {
  const keeper = machine.keeper();
  const start = keeper.start.bind(keeper);
  keeper.start = (request) => {
    const { id, environment, argv } = request;
    const name = environment["LABEL"] ?? argv.at(-1);
    const item = environment["BLANKET_ITEM"];
    const label = item === undefined ? name : `${name}/${item}`;
    const { runMs = 100, exits = [0], result, ...rest } = { ...script[name], ...script[label] };
    const computed = rest.compute?.(environment, machine.files().contents(id));
    const files = { ...rest.files, ...computed, ...(result && { "blanket.output": result }) };
    const before = keeper.running();
    start({
      ...request,
      environment: { ...environment, ...environmentOf(runMs, exits, rest.isDeaf) },
    });
    if (keeper.running() === before) return;
    for (const [path, content] of Object.entries(files)) machine.files().write(id, path, content);
    const startedAt = machine.clock.now();
    runs.push({ label, id, node: machine.name, environment, startedAt, endsAt: startedAt + runMs });
  };
}
