import { expect, onTestFinished, test } from "vitest";

import { createCli, short } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { liveReleases, startNode } from "./support/builds.ts";

// A node of 0.2.0 cannot search its own logs.
const builds = liveReleases({ since: "0.2.0", always: ["0.2.0"] });

test.each(builds)("--grep searches a log on a node of $version", async (build) => {
  const old = await startNode(build);
  onTestFinished(() => old.dispose());
  const environment = { DEFAULT_COMMAND: "seq 50000; printf 49999 >&2" };
  const { id } = await old.submit({ type: "bash_task", environment });
  await old.reaches(id, "SUCCESS");
  const fresh = await joinTestCluster(old, { name: "fresh" });
  onTestFinished(() => fresh.dispose());
  await fresh.reaches(id, "SUCCESS");
  for (const { url } of [old, fresh]) {
    expect(await createCli(url).output("logs", "--grep", "49999")).toBe(
      `${short(id)}:stdout:49999:49999\n${short(id)}:stderr:1:49999\n`,
    );
  }
});
