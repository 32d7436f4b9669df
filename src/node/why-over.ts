import type { NodeConfig } from "../contract/config/config.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import { limits } from "../core/limits.ts";
import { accountsRequired } from "../core/membership/isolation.ts";
import type { DisownedReason } from "../core/membership/state.ts";
import type { EndReason } from "../engine/engine.ts";
import type { Store } from "../ports/store.ts";
import { howToRejoin, recordRemoval } from "./removal.ts";
import { renamedNode } from "./second-node.ts";

/** Peers cannot always distinguish a rollback from a clone. */
const copied =
  "its data directory was restored from an older copy, or another node is running on a copy of it";

const disownedReasons: Readonly<Record<DisownedReason, string>> = {
  retired: "an operator removed it from the cluster",
  "rolled-back": copied,
  cloned: copied,
};

/** The error to show when a running node has to shut down. */
export async function whyOver(
  { store }: { readonly store: Store },
  config: NodeConfig & { readonly isTemporary: boolean },
  id: NodeId,
  reason: EndReason,
): Promise<BlanketError> {
  const { name } = config;
  if (reason === "retired" && !config.isTemporary) return whyRemoved(config, id);
  switch (reason) {
    case "name-taken":
      return new BlanketError(
        "NAME_TAKEN",
        `another node in this cluster is already named ${name}; to join under a different name, run \`${renamedNode(config, id)}\`.`,
        { name },
      );
    case "accounts-required":
      return accountsRequired(name, config.isTemporary);
    case "cluster-full":
      return new BlanketError(
        "CLUSTER_FULL",
        `the cluster already has the maximum of ${limits.membersMax} members; remove an unused node with \`blanket rm node\`, then start ${name} again.`,
      );
    case "retired":
    case "rolled-back":
    case "cloned":
      // Forces a new identity at the next start, as after data loss.
      await store.write([{ kind: "put", table: "meta", key: "corrupted", value: 1 }]);
      return new BlanketError(
        "IDENTITY_OVER",
        `${name} must stop: ${disownedReasons[reason]}. Start it again to join with a new identity.`,
      );
  }
}

async function whyRemoved(config: NodeConfig, id: NodeId): Promise<BlanketError> {
  // If the disk refuses the record, the node keeps its identity and is told again at each start.
  const next = await recordRemoval(config, id).then(
    howToRejoin,
    (error: BlanketError) => `It could not record that: ${error.message}`,
  );
  const message = `${config.name} must stop: ${disownedReasons.retired}. ${next}`;
  return new BlanketError("IDENTITY_OVER", message);
}
