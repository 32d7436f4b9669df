/** A file above 8 MiB travels to and from a node of 0.2.0, which cannot continue a transfer. */
import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { randomContent, sha256Of } from "../support/large-files.ts";
import { createProject } from "../support/project.ts";
import { type Build, releasesSince, startNode } from "./support/builds.ts";

test("a large file reaches either version through either version, and comes back", async () => {
  const [release] = releasesSince("0.2.0");
  const old = await startNode(release as Build, { environment: { BLANKET_NAME: "rabbit" } });
  onTestFinished(() => old.dispose());
  const upgraded = await joinTestCluster(old, { name: "otter" });
  onTestFinished(() => upgraded.dispose());
  for (const [node, other] of [
    [old, "otter"],
    [upgraded, "rabbit"],
  ] as const) {
    await eventually(`${other}'s workers are known`, async () =>
      (await (await node.request("GET", "/worker/")).text()).includes(other),
    );
    const { bytes, sha256 } = randomContent();
    const { at, start, blanket } = await createProject(node.url, { big: bytes });
    const { out } = await blanket(`run -q -t node:${other} -f big --get out`, "cp big copy");
    expect([sha256Of(at("out/big")), sha256Of(at("out/copy"))]).toEqual([sha256, sha256]);
    expect(await start(`get ${out.trim()} changed --changed`).ended).toMatchObject({
      code: expect.toSatisfy((code) => code > 0),
      err: expect.stringMatching(/download all of/),
    });
  }
});
