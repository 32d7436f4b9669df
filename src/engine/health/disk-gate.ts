import { isDiskShort } from "../../core/health/disk.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Workers } from "../execution/workers.ts";
import type { Announce } from "../membership/membership-loop.ts";

export interface DiskGateDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly workers: Workers;
  readonly announce: Announce;
}

/**
 * Closes all of this node's workers while it is short of disk space. It then announces no slots, so
 * every node plans without it.
 */
export interface DiskGate {
  /** Reads the disk, unless the last reading is younger than `ageMsMax`. */
  check(ageMsMax?: number): void;
  onChange(listener: () => void): void;
}

export function createDiskGate({ ports, session, workers, announce }: DiskGateDeps): DiskGate {
  const listeners: (() => void)[] = [];
  return {
    check(ageMsMax = 0) {
      const { disk } = ports.host(ageMsMax);
      const isShort = isDiskShort(disk);
      if (isShort === (session.isShortOfSpace ?? false)) return;
      session.isShortOfSpace = isShort;
      workers.setShortOfSpace(isShort);
      if (isShort) ports.log.warn("starting no tasks, because disk space is short", { ...disk });
      else ports.log.info("starting tasks again, because the disk has room", { ...disk });
      if (session.served !== undefined) announce();
      for (const listener of listeners) listener();
    },
    onChange: (listener) => void listeners.push(listener),
  };
}
