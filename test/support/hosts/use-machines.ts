import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll } from "vitest";

import { needs, needsFile, needsNamespaces, skipUnless } from "../needs.ts";
import {
  type MachineOptions,
  type Machines,
  canMakeCgroups,
  startMachines,
} from "./systemd-machines.ts";

/** Starts machines for the tests of the enclosing `describe` or file, or skips those tests. */
export function useMachines<const Names extends readonly string[]>(
  names: Names,
  options: MachineOptions = {},
): () => Machines<Names> {
  needsMachines();
  let directory: string | undefined;
  let site: Machines<Names> | undefined;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "blanket-machines-"));
    site = await startMachines(directory, names, options);
  });
  afterEach(({ task }) => {
    if (task.result?.state === "fail") {
      for (const machine of site?.machines ?? [])
        console.error(`--- journal of ${machine.name}\n${machine.journal()}`);
    }
    site?.throwIfHung();
  });
  afterAll(async () => {
    await site?.dispose();
    if (directory !== undefined) rmSync(directory, { recursive: true, maxRetries: 5 });
  });
  return () => {
    if (site === undefined) throw new Error("the machines have not started yet");
    return site;
  };
}

function needsMachines(): void {
  needsNamespaces();
  skipUnless(canMakeCgroups(), "needs root, to create a cgroup of version 2");
  needs("ssh", "ip", "ethtool", "sysctl", "loginctl", "dbus-daemon", "pkaction");
  needsFile("/usr/lib/*/security/pam_systemd.so");
}
