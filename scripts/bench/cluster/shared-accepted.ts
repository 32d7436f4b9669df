import { measureAccepted } from "../accepted.ts";
import type { Figure } from "../figure.ts";
import { withCluster } from "./with-cluster.ts";

/** All submissions go to one of the three nodes. */
export const sharedAccepted: Figure = {
  id: "accepted",
  title: "Accepted submissions (201, synced on 2 of 3 nodes): 50 connections, no slots",
  measure: (context) =>
    withCluster(3, 0, async ([first]) => {
      if (first === undefined) throw new Error("The cluster has no nodes.");
      return measureAccepted(context, first.url);
    }),
};
