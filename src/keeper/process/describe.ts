import { readlinkSync } from "node:fs";
import { basename } from "node:path";

import type { TaskProcess } from "../../core/stop/order.ts";
import { errorCode } from "../error-code.ts";
import { nameOf, readProc } from "./processes.ts";

/** SIGTERM is signal 15, and the masks in `/proc` begin with signal 1. */
const termBit = 1 << 14;

/** Reads the facts that decide when a process gets SIGTERM. */
export function describe({ pid }: { readonly pid: number }): Omit<TaskProcess, "pid" | "parent"> {
  const caught = /^SigCgt:\s*\w*(\w{4})$/m.exec(readProc(`/proc/${pid}/status`) ?? "")?.[1];
  const [command = ""] = (readProc(`/proc/${pid}/cmdline`) ?? "").split("\0", 1);
  return {
    names: [nameOf(pid) ?? "", basename(command)],
    catchesTerm: (Number.parseInt(caught ?? "0", 16) & termBit) !== 0,
    input: fileOf(pid, 0),
    outputs: [1, 2].flatMap((descriptor) => fileOf(pid, descriptor) ?? []),
  };
}

function fileOf(pid: number, descriptor: number): string | undefined {
  try {
    const file = readlinkSync(`/proc/${pid}/fd/${descriptor}`);
    return file.startsWith("/dev/") ? undefined : file;
  } catch (error) {
    // Root in a container cannot read another user's. All such processes count as one pipeline.
    return errorCode(error) === "EACCES" ? "hidden" : undefined;
  }
}
