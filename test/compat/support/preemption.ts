import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import type { Gates } from "./gates.ts";
import { script, succeeds, untilEnded } from "./requests.ts";

/** The flags that give a node the one license for which the tasks below compete. */
export async function withLicense(): Promise<readonly string[]> {
  const config = join(await tempDirectory(), "node.conf");
  writeFileSync(config, "resources = { license = 1 }\n");
  return ["--config", config];
}

/** Starts a preemptible task on the node with this name, and has that node preempt it once. */
export async function startPreemptible(source: TestNode, gates: Gates, name: string, more = {}) {
  const kind = `preemptible-${name}`;
  // With this priority, the test's other tasks cannot preempt it for its slot.
  const fields = { resources: { license: 1 }, tags: [`node:${name}`], priority: 1 };
  const { id } = await source.submit(
    script(gates.hold(kind), { ...fields, preemptible: true, ...more }),
  );

  /** `starts` is how often the task must have started until now. */
  async function preempt(node: TestNode, starts: number): Promise<void> {
    await gates.untilStarted(kind, starts);
    expect(gates.starts(kind)).toHaveLength(starts);
    await succeeds(node, (await node.submit(script("true", fields))).id);
    await gates.untilStarted(kind, starts + 1);
  }
  await preempt(source, 1);

  return {
    preempt,
    /** Lets the task succeed, and returns the causes that ended its earlier attempts. */
    async finish(node: TestNode) {
      gates.open(kind);
      const task = await untilEnded(node, id);
      expect(task).toMatchObject({ state: "SUCCESS", preemptible: true });
      expect(gates.starts(kind)).toHaveLength(task.attempt);
      return task.attempts.slice(0, -1).map(({ cause }) => cause);
    },
  };
}
