import type { Cluster } from "../cluster.ts";
import type { Trace } from "../trace.ts";
import { Finding } from "./finding.ts";
import type { Judge } from "./judge.ts";

const windowMs = 15 * 60_000;
/** Two tries, because the machine may have been on for a moment since the first. */
const packetsMax = 10;

/** Returns the function that sees each magic packet (I56). The packets wake nothing. */
export function createPacketWatch({
  timeline,
  machines,
  judge,
  trace,
}: Pick<Cluster, "timeline" | "machines"> & { readonly judge: Judge; readonly trace: Trace }) {
  const times = new Map<string, readonly number[]>();
  const machineOf = (name: string) => machines.find((each) => each.name === name);
  return (from: string, to: string): void => {
    trace.count(from, "magic packet");
    const [sender, target] = [machineOf(from), machineOf(to)];
    const key = [from, sender.daemons(), to, target.daemons()].join();
    // A machine that runs can come and go in the sender's view, and each absence may wake it.
    if (target.hasDaemon() && !target.isSuspended()) return void times.delete(key);
    const recent = (times.get(key) ?? []).filter((at) => at > timeline.now() - windowMs);
    times.set(key, [...recent, timeline.now()]);
    if (recent.length >= packetsMax)
      judge.find(new Finding("liveness", `${from} keeps waking ${to}, which is off (I56)`));
  };
}
