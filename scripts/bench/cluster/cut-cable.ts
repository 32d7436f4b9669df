import { canUnshare } from "../../../test/support/hosts/can-unshare.ts";
import { startHostCluster } from "../../../test/support/hosts/host-cluster.ts";
import type { Host } from "../../../test/support/hosts/network.ts";
import { inDirectory } from "../bench-node.ts";
import type { Figure } from "../figure.ts";
import { deathRows, timeDeaths } from "./deaths.ts";
import { nodeArgs } from "./with-cluster.ts";

const names = ["rabbit", "otter", "badger", "fox", "hare"] as const;

/** A machine that is gone says nothing, not even that its ports are closed. */
export const cutCable: Figure = {
  id: "cable",
  title: "Five nodes in separate network namespaces, one disconnected",
  lacking: () =>
    canUnshare() ? undefined : "network namespaces need root, and most containers forbid them.",
  measure: ({ quick }) =>
    inDirectory(async (directory) => {
      const cluster = await startHostCluster(names, nodeArgs(directory, 2));
      const { hosts, network, nodes } = cluster;
      try {
        const seconds = await timeDeaths(
          [...nodes],
          quick ? 1 : 6,
          (_, index) => network.have({ kind: "unplugged", host: hosts[index] as Host }),
          async (victim) => {
            await network.have();
            return victim;
          },
        );
        return deathRows("disconnection detected by all", seconds, { max: 10 });
      } finally {
        await cluster.dispose();
      }
    }),
};
