import { readdirSync, readFileSync } from "node:fs";

/** Clock ticks a second: Linux says 100 to every program, whatever the kernel's own rate. */
const ticksPerSecond = 100;

/** CPU time that a process has used itself so far, in milliseconds, user and system. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The second field is the program's name in parentheses and may hold anything.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return ((Number(fields[11]) + Number(fields[12])) * 1000) / ticksPerSecond;
}

/** Like `cpuMs`, but not in steps of 10 ms. It omits threads that have ended. */
export function exactCpuMs(pid: number): number {
  let ns = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`))
    ns += Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10);
  return ns / 1e6;
}

/** The memory of a process, in MB of 2^20 bytes. */
export function memoryMb(pid: number) {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, "utf8");
  const of = (name: string) =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(rollup)?.[1] ?? Number.NaN) / 1024;
  return {
    rss: of("Rss"),
    private: of("Private_Clean") + of("Private_Dirty"),
    pss: of("Pss"),
    anonymous: of("Anonymous"),
  };
}

/** The largest RSS that a process has had so far, in MB of 2^20 bytes. */
export function peakRssMb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) / 1024;
}

/** The bytes that a process has caused to be written to disks so far. */
export function writtenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]);
}
