import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { releasesSince, startNode } from "./support/builds.ts";

const builds = releasesSince("0.4.0").slice(0, 1);

async function submitFile(url: string): Promise<string> {
  const body = new FormData();
  body.set("data", JSON.stringify({ type: "./bash_task.toml" }));
  body.set(".blanket/type.toml", new Blob(['command = "true"']));
  return (await fetch(`${url}/task/`, { method: "POST", body })).text();
}

test.runIf(process.env["BLANKET_SUITES"] === "all").each(builds)(
  "a submitted file is refused by a node of $version, and beside one",
  async (build) => {
    const old = await startNode(build, { args: ["--name", "old"] });
    onTestFinished(() => old.dispose());
    const fresh = await joinTestCluster(old, { name: "fresh" });
    onTestFinished(() => fresh.dispose());
    expect(await submitFile(old.url)).toContain("FIELD_INVALID");
    expect(await submitFile(fresh.url)).toContain("FEATURE_UNSUPPORTED");
    expect(await (await old.request("GET", "/task/")).json()).toEqual([]);
  },
);
