// A guest is a run of `exec` that uses what its task has reserved. The task's end is reported, and
// so its resources are given to another task, only when its guests are gone.

import { endedWithTask, endingNotice } from "../core/stream/commands.ts";
import type { KeeperState } from "./keeper-state.ts";
import type { Run } from "./run.ts";

export function canHost(run: Run | undefined): run is Run {
  return run?.phase === "running" && !run.isGone;
}

export function addGuest(host: Run, guest: Run): void {
  const guests = (host.guests ??= new Set());
  guests.add(guest);
  guest.left = () => {
    guests.delete(guest);
    if (guests.size === 0) host.afterGuests?.();
  };
}

/** Call it when the host's own processes are gone. */
export function dismissGuests({ terminator, leases }: KeeperState, host: Run): void {
  const { leaseUntilMs } = host;
  for (const guest of host.guests ?? []) {
    if (guest.isGone) continue;
    guest.dismissal = endedWithTask(host.id);
    guest.output?.notify(endingNotice);
    // After the lease, the task's next attempt may start on another node.
    const outlastsLease =
      leaseUntilMs !== undefined && leases.isOver(leaseUntilMs - guest.killGraceMs);
    terminator.stop(guest, "stopped", outlastsLease ? 0 : guest.killGraceMs);
  }
}

/** Calls `done` at once if the run has no guests. */
export function awaitGuests(host: Run, done: () => void): void {
  if (host.guests?.size) host.afterGuests = done;
  else done();
}
