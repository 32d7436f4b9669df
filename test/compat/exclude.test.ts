import { globSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { createProject } from "../support/project.ts";
import { releasesSince, startNode } from "./support/builds.ts";

const builds = releasesSince("0.4.0").slice(0, 1);
const command = "mkdir .venv; touch .venv/pyvenv.cfg a.ckpt score";

test.runIf(process.env["BLANKET_SUITES"] === "all").each(builds)(
  "a download leaves out the same, whichever node has $version",
  async (build) => {
    const old = await startNode(build, { args: ["--name", "old"] });
    onTestFinished(() => old.dispose());
    const fresh = await joinTestCluster(old, { name: "fresh" });
    onTestFinished(() => fresh.dispose());
    for (const [{ url }, holder] of [
      [old, "fresh"],
      [fresh, "old"],
    ] as const) {
      const { at, blanket, start } = await createProject(url, { a: "" });
      const { err } = await blanket(
        `run --name ${holder} -t node:${holder} -f . --get . --exclude *.ckpt`,
        command,
      );
      expect(globSync(["score", ".venv", "a.ckpt"], { cwd: at(".") })).toEqual(["score"]);
      expect(err).toContain("left out .venv/");
      expect(err).toContain("left out a.ckpt");
      const tarball = await start(`get ${holder} all.tgz --exclude .venv`).ended;
      expect(tarball.code).not.toBe(0);
      expect(tarball.err).toContain("too old");
    }
  },
);
