/** Goal: a failure of the box or of a service's setup is not mistaken for a driver's bug. */

import { networkInterfaces } from "node:os";

import { describe, expect, it } from "vitest";

import { skipUnless } from "../support/needs.ts";
import { useSystem } from "../support/systems/box.ts";
import { canRunPodman, startPodman } from "../support/systems/podman.ts";
import { canRunRedis, startRedis } from "../support/systems/redis.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

describe("Slurm in the box", () => {
  skipUnless(canRunSlurm(), "needs the box and Slurm");
  const clusters = [useSystem(startSlurm), useSystem(startSlurm)];

  it("runs jobs with the same id in two clusters", async () => {
    const job = ["sh", "-c", "echo $SLURM_JOB_ID"];
    const ids = await Promise.all(clusters.map((slurm) => slurm().run("srun", ...job)));
    expect(ids).toEqual(["1", "1"]);
  });
});

describe("podman in the box", () => {
  skipUnless(canRunPodman(), "needs the box and podman");
  const podman = useSystem(startPodman);

  it("runs the image", async () => {
    const { run, image } = podman();
    expect(await run("podman", "run", "--pull=never", image, "echo", "hi")).toBe("hi");
  });
});

describe("Redis in the box", { tags: ["smoke"] }, () => {
  skipUnless(canRunRedis(), "needs the box and Redis");
  const redis = useSystem(startRedis);

  it("keeps its data across a restart, and has only loopback", async () => {
    await redis().command("SET", "key", "value");
    await redis().restart();
    expect(await redis().command("GET", "key")).toBe("value");
    // The compose test may have a podman network in the same box at this moment.
    const own = Object.keys(networkInterfaces()).filter((name) => !/^(podman|veth)\d+$/.test(name));
    expect(own).toEqual(["lo"]);
  });
});
