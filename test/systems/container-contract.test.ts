/**
 * Goal: the container drivers keep the promises of all drivers.
 * Method: the shared suite with podman, the Docker engine and Apptainer.
 */

import { chmodSync, chownSync, mkdirSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import { createContainerDrivers } from "../../src/adapters/driver-container/driver-container.ts";
import type { ContainerRuntime } from "../../src/core/driver/container.ts";
import { findProgram } from "../../src/node/capabilities.ts";
import { openBench, resultOf } from "../contract/driver-bench.ts";
import { describeDriver, type DriverHarness } from "../contract/driver.ts";
import { createSilentLog } from "../doubles/silent-log.ts";
import { createTestKeeper } from "../support/keeper.ts";
import { skipUnless } from "../support/needs.ts";
import { isInstalled, useSystem } from "../support/systems/box.ts";
import { startDocker } from "../support/systems/docker.ts";
import { canRunPodman, type Podman, startPodman } from "../support/systems/podman.ts";

/** Apptainer needs a capability as root that a test machine may withhold, and none as a user. */
const nobody = { userId: 65_534, groupId: 65_534, groupIds: [65_534], umask: 0o022 };

function harnessFor(name: ContainerRuntime, podman: Podman): DriverHarness {
  const keeper = createTestKeeper();
  const taskUser = name === "apptainer" ? nobody : undefined;
  const results = join(keeper.dataDirectory, "results");
  const host = {
    nodeId: basename(keeper.dataDirectory),
    directory: join(keeper.dataDirectory, "containers"),
    environment: { ...process.env, ...podman.environment },
    allowedMounts: [],
    taskUser,
    enforcesLimits: true,
  };
  const runtime = { name, program: findProgram(name, host.environment["PATH"]) ?? name };
  chmodSync(keeper.dataDirectory, 0o711);
  return {
    results,
    input: { options: { image: podman.image, ...(name === "docker" && { network: "none" }) } },
    async daemon(clock) {
      const { runner } = await keeper.daemon({ user: taskUser });
      const deps = { clock, runner, log: createSilentLog() };
      const [driver] = createContainerDrivers(deps, host, [runtime]);
      if (driver === undefined) throw new Error("there is no driver");
      const launch: typeof driver.launch = (request, journal) => {
        mkdirSync(request.directory, { recursive: true });
        chownSync(request.directory, taskUser?.userId ?? 0, taskUser?.groupId ?? 0);
        driver.launch(request, journal);
      };
      return { driver: { ...driver, launch }, crash: () => runner.disconnect() };
    },
    async leftovers() {
      const filter = `--filter=label=blanket.node=${host.nodeId}`;
      const names = await podman.run(
        name === "docker" ? name : "podman",
        "ps",
        "--all",
        "--format={{.Names}}",
        filter,
      );
      const all = [...names.split("\n"), ...readdirSync(host.directory)];
      return all.filter((each) => each.startsWith("blanket-"));
    },
    dispose: keeper.dispose,
  };
}

async function buildSif(): Promise<Podman> {
  const podman = await startPodman();
  const image = join(podman.directory, "tiny.sif");
  await podman.run("apptainer", "build", image, podman.imageDirectory);
  // Extracts the image, because users may have no access to /dev/fuse.
  return { ...podman, image, environment: { APPTAINER_UNSQUASH: "true" } };
}

const systems = [
  ["podman", startPodman],
  ["docker", startDocker],
  ["apptainer", buildSif],
] as const;

for (const [name, start] of systems) {
  describe(name, () => {
    skipUnless(canRunPodman(), "needs the box and podman");
    skipUnless(name === "docker" || isInstalled(name), `needs ${name}`);
    const system = useSystem(start);
    describeDriver(name, () => harnessFor(name, system()));

    it("has room for 100 MB in /tmp, and a home", async () => {
      const bench = await openBench(harnessFor(name, system()));
      onTestFinished(() => bench.crash());
      const attempt = bench.launch('dd if=/dev/zero of=/tmp/big bs=1M count=100 && : >"$HOME/a"');
      expect(await resultOf(attempt)).toMatchObject({ exitCode: 0 });
      await bench.finish();
    });
  });
}
