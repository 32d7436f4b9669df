import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { createProject } from "../support/project.ts";
import { releasesSince, startNode } from "./support/builds.ts";

const builds = releasesSince("0.4.0").slice(0, 1);

test.runIf(process.env["BLANKET_SUITES"] === "all").each(builds)(
  "--source --prune changes nothing beside a node of $version",
  async (build) => {
    const old = await startNode(build, { args: ["--name", "old"] });
    onTestFinished(() => old.dispose());
    const fresh = await joinTestCluster(old, { name: "fresh" });
    onTestFinished(() => fresh.dispose());
    await old.request("PUT", "/task_type/kept", { command: "true" });
    for (const { url } of [old, fresh]) {
      const { start } = await createProject(url, { "job.toml": 'command = "true"' });
      expect(await start("apply job.toml --source git --prune").ended).toMatchObject({
        code: 5,
        err: expect.stringContaining("upgrade"),
      });
    }
    const { types } = await (await old.request("GET", "/export/definitions")).json();
    expect(types).toMatchObject([{ name: "kept" }]);
  },
);
