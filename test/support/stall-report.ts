import { spawnSync } from "node:child_process";

const processesMax = 6;
const lineCharactersMax = 200;

/** The innermost processes below this one, with their ages and states. */
export function leafProcesses(): readonly string[] {
  const ps = spawnSync("ps", ["-eo", "pid=,ppid=,etimes=,stat=,wchan=,args="], {
    encoding: "utf8",
  });
  // A machine without ps gives no output.
  const rows = (ps.stdout ?? "").split("\n").map((line) => line.trim().split(/\s+/));
  const children = Map.groupBy(rows, ([, parent]) => parent);
  const leavesOf = (row: string[]): string[][] => children.get(row[0])?.flatMap(leavesOf) ?? [row];
  return (children.get(String(process.pid)) ?? [])
    .filter(([pid]) => Number(pid) !== ps.pid)
    .flatMap(leavesOf)
    .slice(0, processesMax)
    .map(([pid, , seconds, ...rest]) => `${pid}, ${seconds} s: ${rest.join(" ")}`)
    .map((line) => line.slice(0, lineCharactersMax));
}
