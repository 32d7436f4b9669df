import type { ClusterServices } from "./cluster-services.ts";
import { createGroupAdvancer } from "./groups/advancer.ts";
import { createCascade } from "./groups/cascade.ts";
import { createGroupDriver } from "./groups/driver.ts";
import { createGangBarrier, createGangCleanupHook } from "./groups/gang-barrier.ts";
import { createGangWatch } from "./groups/gang-watch.ts";
import { createPackHook } from "./groups/packs/start-hook.ts";

/** The cluster services, plus those of the module `groups`. */
export type GroupServices = ReturnType<typeof createGroupServices>;

export function createGroupServices(cluster: ClusterServices) {
  const { lifecycle } = cluster;
  const services = { ...cluster, cascade: createCascade(cluster) };
  const groupAdvancer = lifecycle.add(createGroupAdvancer(services));
  const groupDriver = lifecycle.add(createGroupDriver({ ...services, groupAdvancer }));
  lifecycle.add(createGangWatch({ ...services, groupDriver }));
  services.startHooks.add(createGangBarrier(services));
  services.startHooks.add(createGangCleanupHook(services));
  services.startHooks.add(createPackHook(services));
  return { ...services, groupDriver };
}
