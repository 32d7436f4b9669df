import type { ClusterServices } from "./cluster-services.ts";
import { createNamedRecords } from "./named/named-records.ts";
import { createSecretKeys } from "./named/secret-keys.ts";
import { createNamedTakeover } from "./named/takeover.ts";

/** The cluster services, plus those of the module `named`. */
export type NamedServices = ReturnType<typeof createNamedServices>;

export function createNamedServices(cluster: ClusterServices) {
  const { lifecycle, named, session, announce, picker } = cluster;
  const services = { ...cluster, namedRecords: createNamedRecords(cluster) };
  lifecycle.add(createNamedTakeover(cluster));
  // A secret that is set or deleted changes which task types this node can run.
  named.onChange("secret", () => {
    if (!session.isRecovered) return;
    announce();
    picker.pick();
  });
  return { ...services, secretKeys: lifecycle.add(createSecretKeys(services)) };
}
