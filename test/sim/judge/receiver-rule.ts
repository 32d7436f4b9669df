import { type Courier, Refusal } from "../../../src/ports/courier.ts";
import type { Cluster } from "../cluster.ts";
import { Finding } from "./finding.ts";
import type { Judge } from "./judge.ts";

/** The server behind the channel `ops`. */
export interface Receiver {
  state: "accepting" | "down" | "refusing";
  /** The tasks of which it has accepted a message. */
  readonly heardOf: Set<string>;
  courierOf(machine: string): Courier;
}

/** A little less than the first pause after a refusal, because clocks drift. */
const windowMs = 280_000;
/** One repeat and one new message, or one request for each doubling of the pause and a few more. */
const requestsMax = { refusing: 2, down: 12 };

/** It counts the requests of each daemon while it fails (I73). */
export function createReceiver({
  timeline,
  machines,
  judge,
}: Pick<Cluster, "timeline" | "machines"> & { readonly judge: Judge }): Receiver {
  const times = new Map<string, readonly number[]>();

  function count(name: string, state: keyof typeof requestsMax): void {
    const key = [name, machines.find((each) => each.name === name).daemons(), state].join();
    const recent = (times.get(key) ?? []).filter((at) => at > timeline.now() - windowMs);
    times.set(key, [...recent, timeline.now()]);
    if (recent.length >= requestsMax[state])
      judge.find(new Finding("safety", `${name} keeps asking a receiver that is ${state} (I73)`));
  }

  const receiver: Receiver = {
    state: "accepting",
    heardOf: new Set(),
    courierOf: (name) => ({
      async send(_channel, message) {
        const { state } = receiver;
        if (state === "accepting") {
          times.clear();
          for (const { task } of message.messages ?? [message]) receiver.heardOf.add(task);
          return;
        }
        count(name, state);
        throw state === "down" ? new Error("down") : new Refusal("401", { isLasting: true });
      },
    }),
  };
  return receiver;
}
