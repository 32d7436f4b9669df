import { chmodSync, copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { eventually } from "../eventually.ts";
import { canRun, clientsOf, type System, systemDirectory } from "./box.ts";

export const canRunPodman = (): boolean => canRun("podman", "crun", "busybox");

/** Podman as root, with storage of its own. Containers have no network by default. */
export interface Podman extends System {
  /** An image with only BusyBox, in /bin. */
  readonly image: string;
  /** The image's files, for runtimes that build their own format. */
  readonly imageDirectory: string;
}

export async function startPodman(): Promise<Podman> {
  const directory = systemDirectory("podman");
  const at = (...names: string[]): string => join(directory, ...names);
  const environment = {
    CONTAINERS_CONF: at("containers.conf"),
    CONTAINERS_STORAGE_CONF: at("storage.conf"),
  };
  const run = clientsOf(environment);
  writeFileSync(
    environment.CONTAINERS_CONF,
    `containers = { netns = "none" }
network = { network_config_dir = "${at("networks")}" }
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "${at("libpod")}"
`,
  );
  writeFileSync(
    environment.CONTAINERS_STORAGE_CONF,
    `[storage]\ndriver = "overlay"\ngraphroot = "${at("storage")}"\nrunroot = "${at("run")}"\n`,
  );

  const image = "localhost/tiny:1";
  await packImage(directory);
  await importImage(run, at("image.tar"), image);

  return {
    directory,
    environment,
    run,
    image,
    imageDirectory: at("image"),
    async stop() {
      await run("podman", "rm", "--all", "--force", "--time=0");
      // Podman leaves this mounted if a client was killed, and a late cleanup can mount it again.
      await eventually("podman's storage is removed", async () => {
        await run("umount", "--recursive", "--lazy", at("storage", "overlay")).catch(() => "");
        rmSync(directory, { recursive: true, force: true });
        return true;
      });
    },
  };
}

/** Test files share podman's locks in /dev/shm, and two first calls would race to create them. */
export async function importImage(run: System["run"], archive: string, image: string) {
  const podman = ["podman", "import", "--quiet", "--change=ENV=PATH=/bin", archive, image];
  await run("flock", "--close", "/dev/shm", ...podman);
}

/** Writes the files of an image with only BusyBox to `image/`, and packs them as `image.tar`. */
export async function packImage(directory: string): Promise<void> {
  const [run, at] = [clientsOf({}), (...names: string[]) => join(directory, "image", ...names)];
  for (const name of ["bin", "tmp"]) mkdirSync(at(name), { recursive: true });
  chmodSync(at("tmp"), 0o1777);
  copyFileSync("/bin/busybox", at("bin", "busybox"));
  for (const applet of (await run("busybox", "--list")).split("\n")) {
    if (applet !== "busybox") symlinkSync("busybox", at("bin", applet));
  }
  await run("tar", "-C", at(), "-cf", `${at()}.tar`, ".");
}
