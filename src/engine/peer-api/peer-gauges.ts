import type { SeenMember } from "../../core/membership/view.ts";
import type { PeerGaugeName } from "../../ports/metrics.ts";
import type { EngineContext } from "../context.ts";
import { clockOffsetMs } from "../membership/cluster-time.ts";
import type { Cluster } from "./cluster.ts";

/** Lets metrics show how this node sees each of the others that are there. */
export function declarePeerGauges(
  { ports, members }: EngineContext,
  { syncStatus: agreement }: Pick<Cluster, "syncStatus">,
): void {
  const { metrics, clock } = ports;

  function declare(name: PeerGaugeName, msOf: (seen: SeenMember) => number | undefined): void {
    metrics.peerGauge(name, () => {
      const values = new Map<string, number>();
      for (const id of members.others()) {
        const seen = members.find(id);
        const ms = seen === undefined ? undefined : msOf(seen);
        if (ms !== undefined) values.set(members.nameOf(id), ms / 1_000);
      }
      return values;
    });
  }

  const sinceMs = (at: number | undefined) =>
    at === undefined ? undefined : clock.monotonic() - at;
  declare("peer_rtt_seconds", ({ rttMs }) => rttMs);
  declare("peer_lag_seconds", ({ member }) => sinceMs(agreement(member.id).differsSince) ?? 0);
  declare("peer_last_in_sync_seconds", ({ member }) => sinceMs(agreement(member.id).equalAt));
  declare("peer_clock_offset_seconds", (seen) => clockOffsetMs(clock, seen));
  metrics.peerGauge(
    "peer_missed_frames",
    () => new Map(members.others().map((id) => [members.nameOf(id), agreement(id).gaps])),
  );
}
