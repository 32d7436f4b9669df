import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "./members.ts";
import type { MembershipLoop } from "./membership-loop.ts";

interface FormerIdentityDeps {
  readonly ports: Pick<EnginePorts, "clock" | "log" | "store">;
  readonly options: Pick<EngineOptions, "nodeId" | "formerId">;
  readonly members: Members;
  readonly membership: MembershipLoop;
}

/** A long member list follows the hello in further messages. */
const listWaitMs = 1_000;

/**
 * A damaged store gives a node a new identity, which must not undo a removal. If the first member
 * that it meets has removed its former identity, the node retires the new one too. A later removal
 * of the former identity is an operator's cleanup, and does not concern this node.
 */
export function checkFormerIdentity(deps: FormerIdentityDeps): void {
  const { ports, options, members, membership } = deps;
  const { nodeId, formerId } = options;
  if (formerId === undefined) return;
  let cancelWait: (() => void) | undefined;

  const unsubscribe = members.onChange(() => {
    const hasPeers = members.others().length > 0;
    if (members.isRetired(formerId)) {
      unsubscribe();
      // Without peers, the operator gave the order through this very node.
      if (hasPeers) membership.step({ kind: "retire", id: nodeId });
      finish();
    } else if (hasPeers) cancelWait ??= ports.clock.after(listWaitMs, finish);
  });

  function finish(): void {
    unsubscribe();
    cancelWait?.();
    ports.store
      .write([{ kind: "delete", table: "meta", key: "formerId" }])
      .catch((error: unknown) => ports.log.warn("could not forget the former identity", { error }));
  }
}
