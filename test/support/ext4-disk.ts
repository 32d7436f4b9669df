import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

/**
 * A disk that can lose its power: a file system of its own, in a file. Wants root, `mkfs.ext4`, and
 * python3, since Node has no ioctl.
 */
export interface Ext4Disk {
  /** Where it is mounted. */
  readonly path: string;
  /**
   * Drops what was not synced, and fails all that is asked of it from then on. Of syncs that are
   * under way ext4 answers some with success, and drops their data: only what was reported before
   * counts.
   */
  cutPower(): void;
  /**
   * Has the kernel find that it fails: from then on it can only be read, also by who has files
   * open. A power cut mends it.
   */
  fail(): void;
  /** Takes all the room that is left, or gives it back. */
  fill(): void;
  empty(): void;
  /** Gives it power again; nobody may use it any more. */
  restore(): void;
  dispose(): void;
}

const prefix = join(tmpdir(), "blanket-disk-");

/** All that are mounted, as a pattern of the shell. */
export const disksOfTests = `${prefix}*/disk`;

export function createExt4Disk(megabytes: number): Ext4Disk {
  const place = mkdtempSync(prefix);
  const [image, path] = [join(place, "image"), join(place, "disk")];
  const filler = join(path, "filler");
  mkdirSync(path);
  execFileSync("mkfs.ext4", ["-q", image, `${megabytes}M`]);
  const mount = (): void =>
    void execFileSync("mount", ["-o", "loop,errors=remount-ro", image, path]);
  mount();
  return {
    path,
    cutPower() {
      // FS_IOC_SHUTDOWN without a flush of the journal.
      const code = `import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))`;
      execFileSync("python3", ["-c", code, path]);
    },
    fail() {
      const find = ["--associated", image, "--noheadings", "--output", "NAME"];
      const device = basename(execFileSync("losetup", find, { encoding: "utf8" }).trim());
      writeFileSync(`/sys/fs/ext4/${device}/trigger_fs_error`, "1");
    },
    fill() {
      // A file can't be larger than what is left, of which the file system needs some itself.
      for (let share = 0.98; share > 0.5; share -= 0.02) {
        const { bfree, bsize } = statfsSync(path);
        const bytes = String(Math.floor(bfree * share) * bsize);
        if (spawnSync("fallocate", ["--length", bytes, filler]).status === 0) return;
      }
    },
    empty: () => rmSync(filler, { force: true }),
    restore() {
      execFileSync("umount", [path]);
      // Another test's mount namespace may have a copy of the mount. Removing the mount point
      // detaches it there too: mount_namespaces(7).
      rmdirSync(path);
      mkdirSync(path);
      // Mounted anew before the kernel has let go of it, it would still be without power.
      const isFree = `until [ -z "$(losetup --associated ${image})" ]; do sleep 0.02; done`;
      execFileSync("timeout", ["20", "sh", "-c", isFree]);
      mount();
    },
    dispose() {
      spawnSync("umount", ["-l", path]);
      rmSync(place, { recursive: true, force: true });
    },
  };
}
