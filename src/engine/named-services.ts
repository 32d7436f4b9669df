import type { GroupServices } from "./group-services.ts";
import { createIncludeFetcher } from "./named/fetch-includes.ts";
import { createNamedRecords } from "./named/named-records.ts";
import { createSecretKeys } from "./named/secret-keys.ts";
import { createNamedTakeover } from "./named/takeover.ts";

/** The group services, plus those of the module `named`. */
export type NamedServices = ReturnType<typeof createNamedServices>;

export function createNamedServices(cluster: GroupServices) {
  const { lifecycle, named, session, announce, picker } = cluster;
  const services = { ...cluster, namedRecords: createNamedRecords(cluster) };
  lifecycle.add(createNamedTakeover(cluster));
  lifecycle.add(createIncludeFetcher(cluster));
  // Secrets and cluster types both change which task types this node can run.
  for (const kind of ["secret", "type"] as const) {
    named.onChange(kind, () => {
      if (!session.isRecovered) return;
      announce();
      picker.pick();
    });
  }
  return { ...services, secretKeys: lifecycle.add(createSecretKeys(services)) };
}
