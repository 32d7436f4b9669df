import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import { formatDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { wakeMsMax } from "../../core/membership/wake.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";
import { connect } from "./connect.ts";

/**
 * A client whose requests wake the machine that they need, and wait for it. `isNeeded` is false
 * for a refusal that the caller can handle without that machine.
 */
export function connectWaking(
  flags: Parameters<typeof connect>[0],
  isNeeded: (refusal: BlanketError) => boolean = () => true,
): Client {
  const closed = new AbortController();
  /** A wake that has failed stays here, so that it is not repeated for each member of a group. */
  const wakes = new Map<string, Promise<boolean>>();
  const client = connect(flags, process.env, async (refusal) => {
    const name = refusal.details["wakeable"];
    if (typeof name !== "string" || !isNeeded(refusal)) return false;
    const waking = wakes.get(name) ?? wake(client, name, closed.signal);
    wakes.set(name, waking);
    const isAwake = await waking;
    if (isAwake) wakes.delete(name);
    return isAwake;
  });
  const { close } = client;
  client.close = () => {
    closed.abort();
    close();
  };
  return client;
}

async function wake(client: Client, name: string, signal: AbortSignal): Promise<boolean> {
  const shown = harmless(name);
  try {
    await client.wakeNode(name);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    say(`${shown} is asleep, and was not woken: ${harmless(error.message)}`);
    return false;
  }
  say(`${shown} is asleep; waking it, and waiting for up to ${formatDuration(wakeMsMax)}.`);
  const isAwake = async () =>
    (await client.nodes()).some((node) => node.name === name && node.state === "alive");
  if (await until(isAwake, { timeoutMs: wakeMsMax, signal })) return true;
  say(`${shown} did not wake up; \`blanket doctor\` says what to check.`);
  return false;
}
