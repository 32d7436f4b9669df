import type { DataUse } from "../../../src/core/spec/data-use.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import type { Machine } from "../host/machine.ts";
import { varyingEnvironment } from "../host/program.ts";
import type { Client } from "../users/client.ts";
import type { Variation } from "../users/submissions.ts";
import type { World } from "../world.ts";
import { type Content, nextContent } from "./content.ts";
import { actor, put } from "./put.ts";
import { waitingFor } from "./records.ts";

const names = ["cats", "dogs", "owls"];

/** One or two of the data sets that exist. Some uses have a version, which may be gone by now. */
export function anyUses({ chance, judge }: World): readonly DataUse[] {
  const versions = chance.shuffled(judge.data.existing()).slice(0, chance.holds(0.25) ? 2 : 1);
  const uses = versions.map(({ name, version }) =>
    chance.holds(0.5) ? { name, path: name } : { name, version, path: name },
  );
  return [...new Map(uses.map((use) => [use.name, use])).values()];
}

/** Most submissions read data sets. Some of those are arrays or gangs, and a few do damage. */
export const withData: Variation = (world, plain): Submission => {
  const { chance, judge } = world;
  const data = anyUses(world);
  if (data.length === 0 || chance.holds(0.1)) return plain;
  const order = plain.environment["ORDER"] ?? "";
  const unversioned = data.flatMap(({ name, version }) => (version === undefined ? name : []));
  judge.data.asksForNewest(order, unversioned);
  const draw = chance.float();
  if (draw < 0.1) {
    const environment = { ...plain.environment, DAMAGES: chance.pick(["start", "end"]) };
    return { ...plain, data, environment };
  }
  if (draw < 0.75) return { ...plain, data };
  const environment = { ORDER: order, ...varyingEnvironment(chance.pick([50, 2_000]), 0.1) };
  if (draw < 0.87) return { ...plain, data, environment, gang: 2 };
  return {
    ...plain,
    data,
    environment,
    array: { items: { kind: "list", items: ["a", "b", "c"] } },
  };
};

export function askToPut(world: World, client: Client, machine: Machine, content: Content): void {
  const breakRate = world.isCalm ? 0 : world.chance.pick([0, 0, 0.1]);
  client.ask(
    machine,
    ["put", content.tree],
    (control) => put(world, machine, control, content, breakRate),
    () => undefined,
  );
}

/** Returns the next action of a user: a `put` through any node, two at once, or an `rm`. */
export function createDataUsers(world: World, client: Client): () => void {
  const { chance, judge, machines, trace } = world;
  const used = names.slice(0, 1 + chance.below(names.length));
  const directories: Content[] = [];

  function putAny(name: string): void {
    const earlier = directories.filter((each) => each.name === name).slice(-3);
    const isAgain = earlier.length > 0 && chance.holds(0.4);
    const content = isAgain ? chance.pick(earlier) : nextContent(chance, name, earlier.at(-1));
    directories.push(content);
    askToPut(world, client, chance.pick(machines), content);
  }

  function remove(): void {
    const { name, version } = chance.pick(judge.data.existing());
    const reference = chance.holds(0.2) ? { name } : { name, version };
    const machine = chance.pick(machines);
    const before = waitingFor(machine, { name, version });
    client.ask(
      machine,
      ["data rm", JSON.stringify(reference)],
      (control) => control.removeData(actor, reference),
      (numbers) => {
        trace.count(machine.name, "version removed", () => name);
        const task = waitingFor(machine, { name, version }).find((each) => before.includes(each));
        const isWrong = task !== undefined && numbers.includes(version);
        judge.hold(`${machine.name} removes ${name}@${version}`, () =>
          isWrong ? `${task} needs it (I72)` : undefined,
        );
      },
    );
  }

  return () => {
    const name = chance.pick(used);
    const removes = judge.data.existing().length > 0 && chance.holds(0.3);
    if (removes) remove();
    if (!removes || chance.holds(0.3)) putAny(name);
    if (chance.holds(0.15)) putAny(name);
  };
}
