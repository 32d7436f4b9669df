/** `strict_environment`, and restricted tokens in a cluster. Uses whole engines on doubles. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks } from "../../../doubles/memory-network.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";

const fixed = `command = "true"\ntags = ["far"]\nenvironment.optional = [{ name = "SCENE" }]\n`;
const undeclared = { SCENE: "1", BASH_ENV: "$(id>&2)" };
const submission = (environment) => ({ type: "fixed", environment, tags: [], files: [] });
async function* none() {}

async function start(options = {}, wrap?) {
  const world = await createEngineWorld(options, wrap);
  onTestFinished(() => {
    // A graceful stop would wait for a clock that no longer runs.
    world.kill();
    return world.dispose();
  });
  return world;
}

describe.each([
  ["the node", { strictEnvironment: true }, fixed],
  ["the type", {}, `${fixed}strict_environment = true`],
])("strict_environment of %s", (_where, options, typeFile) => {
  it("refuses undeclared variables in a submission, an edit, a retry and an import", async () => {
    const before = await start();
    writeFileSync(join(before.types, "fixed.toml"), fixed);
    const ended = await before.submit(submission(undeclared));
    await before.engine.control.cancel(ended.id);
    const waiting = await before.submit(submission(undeclared));
    const lines = await Array.fromAsync(before.engine.control.export({ isAll: true }));
    writeFileSync(join(before.types, "fixed.toml"), typeFile);
    const { control } = (await before.restart(options)).engine;

    const refused = { code: "ENVIRONMENT_INVALID", details: { problems: [{ name: "BASH_ENV" }] } };
    await expect(control.submit(submission(undeclared), "local")).rejects.toMatchObject(refused);
    const { task } = await control.submit(submission({ SCENE: "1" }), "local");
    await expect(control.edit(task.id, { environment: undeclared })).rejects.toMatchObject(refused);
    await expect(control.retry(ended.id, "local")).rejects.toMatchObject(refused);
    await expect(control.importUnfinished(lines[1], none())).rejects.toMatchObject(refused);
    const repaired = await control.edit(waiting.id, { environment: { BASH_ENV: null } });
    expect(repaired.defaultEnv).toEqual({ SCENE: "1" });
  });
});

describe("in a cluster", () => {
  async function startPair(otterOptions) {
    const clock = createManualClock();
    const networks = createMemoryNetworks({ clock });
    const startNode = (name, options) =>
      start({ nodeId: name, name, ...options }, (ports) => ({
        ...ports,
        clock,
        network: networks.join(name),
      }));
    const rabbit = await startNode("rabbit", {});
    writeFileSync(join(rabbit.types, "fixed.toml"), fixed);
    const otter = await startNode("otter", { seeds: ["/memory/rabbit"], ...otterOptions });
    await clock.run(10_000);
    async function outcome(asked) {
      const settled = asked.catch((error) => error);
      for (let turn = 0; turn < 100; turn += 1) {
        const result = await Promise.race([settled, clock.run(100)]);
        if (result !== undefined) return result;
      }
      throw new Error("no outcome within 10 s");
    }
    return { rabbit: rabbit.engine.control, otter: otter.engine.control, outcome };
  }

  it("a node that lacks the type applies the same rules", async () => {
    const { rabbit, otter, outcome } = await startPair({ strictEnvironment: true });
    const { token } = await outcome(
      rabbit.createAccessToken({ scope: "submit", types: ["fixed"] }, "local"),
    );
    const restricted = otter.restrictedTo(otter.bearerOf(token).types);
    expect(await outcome(restricted.submit(submission(undeclared), "ci"))).toMatchObject({
      code: "SCOPE_EXCEEDED",
    });
    expect(await outcome(otter.submit(submission(undeclared), "local"))).toMatchObject({
      code: "ENVIRONMENT_INVALID",
    });
    expect(await outcome(restricted.submit(submission({ SCENE: "1" }), "ci"))).toMatchObject({
      created: true,
    });
  });

  it("peers see a node's build and installation, and a restricted token only the build", async () => {
    const build = { commit: null, arch: "x64" };
    const installation = { machine: "m", destination: "ada@otter" };
    const { rabbit, otter } = await startPair({ build, installation: () => installation });
    for (const control of [rabbit, otter]) {
      expect(await control.node("otter")).toMatchObject({ build, installation });
      const shown = await control.restrictedTo(["fixed"]).nodes();
      expect(shown.find(({ name }) => name === "otter")).toMatchObject({ build });
      expect(JSON.stringify(shown)).not.toContain("ada@");
    }
  });
});
