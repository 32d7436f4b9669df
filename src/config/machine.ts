// Which machine this is, and which machine a data directory belongs to.
// @see docs/install-reference.md#the-data-directory

import { createHash } from "node:crypto";
import { readFileSync, statfsSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join, resolve } from "node:path";

import { orUndefined } from "../core/errors.ts";

export interface MachineIdentity {
  /** From /etc/machine-id. It is confidential, so only `machineKey` may leave the machine. */
  readonly id?: string;
  /** The host name. */
  readonly name: string;
}

export function thisMachine(): MachineIdentity {
  const id = orUndefined(() => readFileSync("/etc/machine-id", "utf8").trim());
  return { ...(id && id !== "uninitialized" && { id }), name: hostname() };
}

/** A renamed machine keeps its id. A reinstalled or diskless one keeps its name. */
export function isSameMachine(a: MachineIdentity, b: MachineIdentity): boolean {
  if (a.id !== undefined && b.id !== undefined) return a.id === b.id || a.name === b.name;
  return shortName(a.name) === shortName(b.name);
}

export function shortName(hostName: string): string {
  return hostName.replace(/\..*/, "");
}

/** Includes the name, because machines that were cloned from one image may share an id. */
export function machineKey({ id = "", name }: MachineIdentity): string {
  return createHash("sha256").update(`blanket machine\n${id}\n${name}`).digest("hex").slice(0, 12);
}

export interface OwnerRecord extends MachineIdentity {
  readonly format: 1;
  /** Of the record's own file. A copy gets another, while all NFS clients see the same. */
  readonly inode: string;
}

export function ownerRecordPath(dataDirectory: string): string {
  return join(dataDirectory, "machine.json");
}

/** Undefined if no machine is recorded, or if the directory is a copy. */
export function ownerOf(dataDirectory: string): MachineIdentity | undefined {
  const path = ownerRecordPath(dataDirectory);
  return orUndefined(() => {
    const { id, name, inode } = JSON.parse(readFileSync(path, "utf8")) as Partial<OwnerRecord>;
    const isOriginal = inode === String(statSync(path, { bigint: true }).ino);
    if (!isOriginal || typeof name !== "string") return undefined;
    return { ...(typeof id === "string" && { id }), name };
  });
}

/** By the magic numbers of statfs(2). FUSE is left out, because it may as well be local. */
const networkFileSystems: ReadonlyMap<number, string> = new Map([
  [0x6969, "NFS"],
  [0x0b_d0_0b_d0, "Lustre"],
  [0x517b, "CIFS"],
  [0xff_53_4d_42, "CIFS"],
  [0xfe_53_4d_42, "CIFS"],
  [0x47_50_46_53, "GPFS"],
  [0x19_83_03_26, "BeeGFS"],
  // WSL2 mounts the drives of Windows with it.
  [0x01_02_19_97, "9P"],
  [0x00_c3_64_00, "CephFS"],
  [0x53_46_41_4f, "AFS"],
  [0x6b_41_46_53, "AFS"],
  [0xaa_d7_aa_ea, "PanFS"],
]);

/** The kind of network file system that `path` is on, or would be on if it were created. */
export function networkFileSystemOf(path: string): string | undefined {
  const type = orUndefined(() => statfsSync(path, { bigint: true }).type);
  if (type !== undefined) return networkFileSystems.get(Number(BigInt.asUintN(32, type)));
  const parent = dirname(resolve(path));
  return parent === path ? undefined : networkFileSystemOf(parent);
}
