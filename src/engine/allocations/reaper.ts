import type { Member } from "../../core/membership/member.ts";
import { goneTemporaries } from "../../core/membership/temporary.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { type HandoverDeps, noteRemoval } from "../hours/handover.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import type { Members } from "../membership/members.ts";
import type { MembershipLoop } from "../membership/membership-loop.ts";

export interface ReaperDeps extends HandoverDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly expiryTime: ExpiryTime;
  readonly membership: MembershipLoop;
}

const checkEveryMs = 500;

/** Removes the temporary members that have left or died. It has no timer while there are none. */
export function createReaper(deps: ReaperDeps): Loop {
  const { members, ports } = deps;
  const { clock } = ports;
  let cancel: (() => void) | undefined;
  let unsubscribe: (() => void) | undefined;

  function watch(): void {
    const isAnyDown = members
      .all()
      .some(({ member, status }) => member.temporary && (status === "dead" || status === "left"));
    if (isAnyDown) cancel ??= clock.after(checkEveryMs, check);
  }

  function check(): void {
    const clocks = { now: deps.expiryTime(), monotonic: clock.monotonic() };
    for (const member of goneTemporaries(members.all(), clocks)) removeTemporary(deps, member);
    cancel = undefined;
    watch();
  }

  return {
    start() {
      unsubscribe = members.onChange(watch);
      // The address book is loaded later, and that is not reported as a change.
      cancel = clock.after(checkEveryMs, check);
    },
    stop() {
      unsubscribe?.();
      cancel?.();
    },
  };
}

export function removeTemporary(deps: ReaperDeps, { id, name }: Member): void {
  const { membership, ports } = deps;
  noteRemoval(deps, id);
  ports.log.info("removing a temporary node", { node: name });
  // The address book retries a failed write.
  membership.retire(id).catch((error: unknown) => {
    ports.log.warn("could not store the removal of a node", { node: name, error });
  });
}
