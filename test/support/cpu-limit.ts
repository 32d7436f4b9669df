import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const root = "/sys/fs/cgroup/cpu";
const periodUs = 100_000;

export const canLimitCpu = process.geteuid?.() === 0 && existsSync(join(root, "cpu.cfs_quota_us"));

/** Makes these processes share a fraction of one core. Returns a function that lifts the limit. */
export function limitCpu(pids: readonly number[], cores: number): () => void {
  const group = mkdtempSync(join(root, "blanket-test-"));
  writeFileSync(join(group, "cpu.cfs_quota_us"), String(Math.round(cores * periodUs)));
  for (const pid of pids) writeFileSync(join(group, "cgroup.procs"), String(pid));
  return () => {
    for (const pid of readFileSync(join(group, "cgroup.procs"), "utf8").match(/\d+/g) ?? [])
      writeFileSync(join(root, "cgroup.procs"), pid);
    rmdirSync(group);
  };
}
