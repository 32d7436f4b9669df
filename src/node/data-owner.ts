import { randomUUID } from "node:crypto";
import { existsSync, statfsSync } from "node:fs";
import { link, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { unusable } from "../adapters/identity-libp2p/data-file.ts";
import { hasSystemd } from "../config/logind.ts";
import {
  isSameMachine,
  type MachineIdentity,
  ownerOf,
  type OwnerRecord,
  ownerRecordPath,
  shortName,
  thisMachine,
} from "../config/machine.ts";
import type { NodeOptions } from "../contract/config/config.ts";
import { sameData } from "../core/compare.ts";
import { BlanketError, errnoOf, orUndefined } from "../core/errors.ts";
import { clusterFilePath } from "./cluster-file.ts";
import { makeDataDirectory } from "./data-directory.ts";

const overlayMagic = 0x79_4c_76_30;

/**
 * The machine that owns this node's data. Undefined in a container, whose name and id change when
 * it is recreated, and for a temporary node, whose directory is always new.
 */
export function owningMachine({
  environment,
  temporary,
}: NodeOptions): MachineIdentity | undefined {
  if (temporary !== undefined || environment["KUBERNETES_SERVICE_HOST"]) return undefined;
  if (existsSync("/.dockerenv") || existsSync("/run/.containerenv")) return undefined;
  // containerd leaves no marker. A diskless machine has such a root too, but it runs systemd.
  const isOverlay = orUndefined(() => statfsSync("/").type) === overlayMagic;
  return isOverlay && !hasSystemd() ? undefined : thisMachine();
}

/**
 * Creates the data directory, unless it is another machine's. Call the result once the store is
 * locked: a used directory without a record may belong to a running node of an older version.
 * @throws STORE_FOREIGN, STORE_UNREADABLE
 */
export async function enterDataDirectory(
  path: string,
  machine: MachineIdentity | undefined,
): Promise<() => Promise<void>> {
  const claim = async () => machine && claimData(path, machine);
  // Checked first, because a machine that starts at the same time writes its record before these.
  const isUsed = existsSync(join(path, "store")) || existsSync(clusterFilePath(path));
  if (machine) assertOwnData(path, machine);
  await makeDataDirectory(path);
  if (!isUsed) await claim();
  return claim;
}

function assertOwnData(dataDirectory: string, machine: MachineIdentity): void {
  const found = ownerOf(dataDirectory);
  if (found === undefined || isSameMachine(found, machine)) return;
  const owner = found.name;
  const path = ownerRecordPath(dataDirectory);
  throw new BlanketError(
    "STORE_FOREIGN",
    `the data directory ${dataDirectory} belongs to the machine ${owner}. If the two share a home directory, pass --data ~/.local/share/blanket-${shortName(machine.name)}; if the disk has moved here for good, delete ${path}.`,
    { dataDirectory, owner, path },
  );
}

/**
 * Records the machine in the directory. Of two machines that find no record, only one succeeds.
 * @throws STORE_FOREIGN, STORE_UNREADABLE
 */
async function claimData(dataDirectory: string, machine: MachineIdentity): Promise<void> {
  const path = ownerRecordPath(dataDirectory);
  const isFirst = !existsSync(path);
  assertOwnData(dataDirectory, machine);
  if (sameData(ownerOf(dataDirectory), machine)) return;
  const draft = `${path}.${randomUUID()}`;
  try {
    await writeRecord(draft, machine);
    await (isFirst ? linkUnlessPresent(draft, path) : rename(draft, path));
  } catch (error) {
    throw unusable(path, "written", error);
  } finally {
    await rm(draft, { force: true });
  }
  assertOwnData(dataDirectory, machine);
}

async function writeRecord(path: string, machine: MachineIdentity): Promise<void> {
  const file = await open(path, "wx", 0o600);
  try {
    const { ino } = await file.stat({ bigint: true });
    const record: OwnerRecord = { format: 1, ...machine, inode: String(ino) };
    await file.writeFile(`${JSON.stringify(record)}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** A link never replaces a file, also on NFS without locks. Some file systems have no links. */
async function linkUnlessPresent(draft: string, path: string): Promise<void> {
  try {
    await link(draft, path);
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") await rename(draft, path);
  }
}
