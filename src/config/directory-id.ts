// Tells a directory from another with the same path. @see docs/protocol.md#local-directories

import { readFile, stat, statfs } from "node:fs/promises";

/**
 * `BOOT:DEVICE:INODE`, as the Python client also computes it. Machines that were cloned from one
 * image differ only in the boot time, while the containers of one machine share all three.
 */
export async function directoryId(path: string): Promise<string> {
  const { dev, ino } = await stat(path, { bigint: true });
  const kernel = await readFile("/proc/stat", "utf8").catch(() => "");
  return `${/^btime (\d+)$/m.exec(kernel)?.[1] ?? 0}:${dev}:${ino}`;
}

/** The magic numbers of statfs(2). Any other file system may be shared, including FUSE. */
const localFileSystems = {
  ext4: 0xef53,
  xfs: 0x58_46_53_42,
  btrfs: 0x91_23_68_3e,
  zfs: 0x2f_c1_2f_c1,
  f2fs: 0xf2_f5_20_10,
  bcachefs: 0xca_45_1a_4e,
  ecryptfs: 0xf15f,
  exfat: 0x20_11_ba_b0,
  ntfs3: 0x73_66_74_6e,
  overlay: 0x79_4c_76_30,
  tmpfs: 0x01_02_19_94,
};

/** Undefined unless the directory is known to be on a disk of this machine. */
export async function localDirectoryId(path: string): Promise<string | undefined> {
  try {
    const { type } = await statfs(path, { bigint: true });
    const isLocal = Object.values(localFileSystems).includes(Number(BigInt.asUintN(32, type)));
    return isLocal ? await directoryId(path) : undefined;
  } catch {
    // NFS refuses root, while a local directory does not.
    return undefined;
  }
}
