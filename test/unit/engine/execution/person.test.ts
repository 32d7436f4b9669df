/**
 * Goal: a person's task starts as that person or not at all.
 * Method: a whole engine on doubles, in which the account or the type changes while the task waits.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import { createFakeAccounts } from "../../../doubles/accounts.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

let world: EngineWorld;
let isListed: boolean;
let launchedAs: (string | undefined)[];

beforeEach(async () => {
  isListed = true;
  launchedAs = [];
  world = await createEngineWorld({ slots: 1, hasAccounts: true }, (ports) => ({
    ...ports,
    accounts: createFakeAccounts(() => isListed),
    runner: {
      ...ports.runner,
      launch(request) {
        launchedAs.push(request.account?.name);
        ports.runner.launch(request);
      },
    },
  }));
});

afterEach(() => world.dispose());

async function submitForLater(): Promise<string> {
  const { id } = await world.submit({
    person: { account: "ada" },
    notBefore: world.clock.now() + 1_000,
  });
  return id;
}

it("waits if the account goes just before the start", async () => {
  const id = await submitForLater();
  isListed = false;
  await world.clock.run(10_000);
  expect(launchedAs).toEqual([]);
  isListed = true;
  await world.clock.run(30_000);
  await world.reaches(id, "RUNNING");
  expect(launchedAs).toEqual(["ada"]);
});

it("fails if the type has got secrets since the submission", async () => {
  const id = await submitForLater();
  await world.engine.control.setSecret("KEY", "a long value", "local");
  writeFileSync(join(world.types, "plain.toml"), 'command = "true"\nsecrets = ["KEY"]');
  await world.clock.run(2_000);
  expect(await world.reaches(id, "ERROR")).toMatchObject({
    reason: expect.stringContaining("secrets"),
  });
  expect(launchedAs).toEqual([]);
});
