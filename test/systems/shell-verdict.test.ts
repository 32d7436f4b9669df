/**
 * Goal: a failed command or a killed background job fails its task, also with a driver.
 * Method: the scripts of docs/shell.md run in real podman containers and Slurm jobs.
 */

import { cpSync, realpathSync, rmSync } from "node:fs";

import { describe, expect, it, onTestFinished } from "vitest";

import { skipUnless } from "../support/needs.ts";
import { expectVerdicts } from "../support/shell-cases.ts";
import { useSystem } from "../support/systems/box.ts";
import { asRoot, startContainerNode } from "../support/systems/containers.ts";
import { startLoginNode } from "../support/systems/login-node.ts";
import { canRunPodman, importImage, startPodman } from "../support/systems/podman.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

const options = { tags: ["smoke"], timeout: 180_000 };

describe("podman", () => {
  skipUnless(canRunPodman(), "needs the box and podman");
  const podman = useSystem(startPodman);

  /** Adds this machine's bash and its libraries to the image with BusyBox. */
  async function imageWithBash() {
    const { run, imageDirectory } = podman();
    const libraries = (await run("ldd", "/bin/bash")).match(/\/\S+/g);
    for (const path of ["/bin/bash", ...libraries])
      cpSync(realpathSync(path), imageDirectory + path);
    await run("tar", "-C", imageDirectory, "-cf", `${imageDirectory}.tar`, ".");
    await importImage(run, `${imageDirectory}.tar`, "localhost/bash:1");
    return "localhost/bash:1";
  }

  it("judges a script only if the image has bash", options, async () => {
    const own = await startContainerNode(asRoot(podman()), { image: await imageWithBash() });
    onTestFinished(async () => {
      await own.node.dispose();
      rmSync(own.directory, { recursive: true, force: true });
    });
    await expectVerdicts(expect, (scripts) => Promise.all(scripts.map((one) => own.run(one))));
    expect(await own.run("false; true", { image: podman().image })).toMatchObject({ exitCode: 0 });
  });
});

describe("Slurm", () => {
  skipUnless(canRunSlurm(), "needs the box and Slurm");
  const slurm = useSystem(startSlurm);

  it("judges a script", options, async () => {
    const own = await startLoginNode(slurm());
    onTestFinished(() => own.node.dispose());
    const run = async (script) => own.ended(await own.submit(script));
    await expectVerdicts(expect, (scripts) => Promise.all(scripts.map(run)));
  });
});
