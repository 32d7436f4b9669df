/**
 * Goal: under the unit of `blanket service install`, cgroup v2 enforces limits, and tasks and their
 * limits survive a restart of the unit.
 * Method: a real node, as a normal user under a real systemd, in QEMU.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { renderUnit } from "../../src/cli/service/unit-file.ts";
import { skipUnless } from "../support/needs.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { boot, canBoot } from "../support/vm/machine.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const toConsole = "StandardOutput=file:/dev/console\nStandardError=inherit\n";

const files = {
  "/etc/passwd": "root:x:0:0::/:/bin/sh\nblanket:x:900:900::/var/lib/blanket:/bin/sh\n",
  "/etc/group": "root:x:0:\nblanket:x:900:\n",
  "/etc/blanket.toml": 'slots = 8\ntypes = ["/etc/types"]\n',
  "/etc/types/script.toml": 'executor = "sh"\ncommand = \'eval "$SCRIPT"\'\n',
  "/etc/systemd/system/blanket.service": renderUnit({
    account: "blanket",
    launcher: "/opt/bin/blanket",
    searchPath: ["/usr/bin"],
    dataDirectory: "/var/lib/blanket",
    configFile: "/etc/blanket.toml",
  }),
  "/etc/systemd/system/blanket.service.d/console.conf": `[Service]\n${toConsole}`,
  "/etc/systemd/system/test.service": [
    "[Unit]\nSuccessAction=reboot-immediate\nFailureAction=reboot-immediate",
    "[Service]\nExecStart=/usr/bin/node /opt/test/support/vm/cgroup-guest.ts",
    toConsole,
  ].join("\n"),
};

/** The packages that an installation has. */
function packages(): readonly string[] {
  const lock = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    packages: Record<string, { dev?: boolean; link?: boolean }>;
  };
  return Object.entries(lock.packages)
    .filter(([path, { dev, link }]) => path.lastIndexOf("node_modules/") === 0 && !dev && !link)
    .map(([path]) => path);
}

test("cgroup v2 enforces limits, also across a restart of the unit", async () => {
  skipUnless(canBoot(), "needs x64, qemu-system-x86, cpio and systemd");
  const copied = ["bin", "dist", "package.json", "test/support/{vm,eventually.ts}", ...packages()];
  const copies = Object.fromEntries(
    globSync(copied, { cwd: root }).map((path) => [join("/opt", path), join(root, path)]),
  );
  const programs = "sh env sed find basename dirname dd sleep cat systemctl".split(" ");
  const output = await boot(await tempDirectory(), { programs, copies, files }, 500_000);
  const lines = output.match(/(?<=^FACT ).*/gm) ?? [];
  const facts: unknown = Object.assign({}, ...lines.map((line) => JSON.parse(line) as object));

  const enforcement = { memory: "cgroup2", cpus: "cgroup2", pids: "cgroup2" };
  // The kernel rounds the memory down to whole pages.
  const settings = ["99999744", "10000 100000", "20"];
  const outOfMemory = {
    state: "ERROR",
    reason: expect.stringContaining("out of memory (limit 100 MB)"),
  };
  expect(facts, output).toMatchObject({
    started: { enforcement },
    settings,
    hog: outOfMemory,
    forks: { state: "ERROR", reason: expect.stringContaining("pids = 3") },
    restarted: { enforcement, running: 3 },
    settingsAfter: settings,
    neighbours: [{ state: "SUCCESS" }, { state: "SUCCESS" }],
    late: outOfMemory,
    left: [],
  });
  expect(facts).not.toHaveProperty("restarted.finishing");
});
