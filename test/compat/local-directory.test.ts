import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { createProject } from "../support/project.ts";
import { releasesSince, startNode } from "./support/builds.ts";

test.runIf(process.env["BLANKET_SUITES"] === "all").each(releasesSince("0.4.0").slice(0, 1))(
  "a $version node votes on and runs an array with a local directory, and refuses --checkpoint",
  async (build) => {
    const old = await startNode(build, { args: ["--name", "old"] });
    onTestFinished(() => old.dispose());
    const fresh = await joinTestCluster(old, { name: "fresh" });
    onTestFinished(() => fresh.dispose());
    const { blanket, start } = await createProject(fresh.url, { a: "" });
    const run = (flags: string) =>
      blanket(`run --here -d --array 1-2 --follow${flags}`, "echo {} on $BLANKET_NODE");

    expect((await run("")).err).toContain("with an older release (old)");
    expect((await run(" -t node:old")).out.match(/on old/g)).toHaveLength(2);
    const refused = await start("run --checkpoint a -- true").ended;
    expect(refused.err).toContain("checkpoint-paths, which old does not support");
  },
);
