import type { TaskId } from "../../../src/core/ids.ts";
import type { ReadAnswer, Wanted } from "../../../src/core/peer/reads.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

const choices: readonly Wanted[] = [
  { kind: "archive", part: {} },
  { kind: "bytes", streams: ["stdout", "stderr"] },
];

/** I74: whatever the other nodes do, each read gets one answer, in order. */
export function readResults(
  { chance, judge, machines, trace }: World,
  client: Client,
  tasks: readonly { readonly id: string }[],
): void {
  const machine = chance.pick(machines);
  const request = {
    reads: tasks.map(({ id }) => ({ id: id as TaskId })),
    wanted: chance.pick(choices),
  };
  const { signal } = new AbortController();
  client.ask(
    machine,
    ["read", "many"],
    (control) => Array.fromAsync(control.readMany(request, async () => undefined, signal)),
    (chunks) => {
      const lines = Buffer.concat(chunks).toString().split("\n").slice(0, -1);
      const answers = lines.map((line) => JSON.parse(line) as ReadAnswer);
      if (answers.some(({ error }) => error === undefined))
        trace.count(machine.name, "many results read");
      const asked = tasks.map(({ id }) => id).join();
      const answered = answers.map(({ id }) => id).join();
      judge.hold(`${machine.name} reads many results`, () =>
        answered === asked ? undefined : `I74: it answers for ${answered} instead of ${asked}`,
      );
    },
  );
}
