import type { NodeConfig } from "../contract/config/config.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import { limits } from "../core/limits.ts";
import type { DisownedReason } from "../core/membership/state.ts";
import type { EndReason } from "../engine/engine.ts";
import type { Store } from "../ports/store.ts";
import { renamedNode } from "./second-node.ts";

/** Which of the two it was, the others can't always tell. */
const copied = "its disk was set back to an older copy, or another node runs on a copy of it";

const disownedReasons: Readonly<Record<DisownedReason, string>> = {
  retired: "an operator removed it from the cluster",
  "rolled-back": copied,
  cloned: copied,
};

/** Why a node has to end that was started, as its user is told. */
export async function whyOver(
  { store }: { readonly store: Store },
  config: NodeConfig,
  id: NodeId,
  reason: EndReason,
): Promise<BlanketError> {
  const { name } = config;
  switch (reason) {
    case "name-taken":
      return new BlanketError(
        "NAME_TAKEN",
        `another node of this cluster is called ${name}; to join beside it run \`${renamedNode(config, id)}\`.`,
        { name },
      );
    case "cluster-full":
      return new BlanketError(
        "CLUSTER_FULL",
        `the cluster has ${limits.membersMax} members, which is the most; remove one that is gone with \`blanket rm node\`, and start ${name} again.`,
      );
    case "retired":
    case "rolled-back":
    case "cloned":
      // The next start mints a new identity, as after the loss of records.
      await store.write([{ kind: "put", table: "meta", key: "corrupted", value: 1 }]);
      return new BlanketError(
        "IDENTITY_OVER",
        `${name} can't go on: ${disownedReasons[reason]}. Start it again, and it joins under a new identity.`,
      );
  }
}
