import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { until } from "../../client/retry.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { recountDelayMs, type EvacuationProgress } from "../../core/membership/removal.ts";
import { progressText } from "../present/removal.ts";
import { createProgress } from "../terminal/progress.ts";
import { say } from "../terminal/terminal.ts";
import type { PreemptionNews } from "./drain-preemptions.ts";

/** How often progress is printed if stderr is not a terminal. */
const lineEveryMs = 5_000;
const silenceMsMax = 60_000;

/** Evacuates the nodes, and returns once all of them are safe to remove at the same time. */
export async function evacuate(
  client: Client,
  names: readonly string[],
  news: PreemptionNews,
): Promise<readonly NodeView[]> {
  const nodes = await client.evacuateNodes(names);
  const progress = createProgress();
  let printed = { text: "", at: 0 };
  let votes = 0;
  async function isSafe(): Promise<boolean> {
    const all = await Promise.all(nodes.map((node) => progressOf(client, node)));
    for (const line of (await Promise.all(nodes.map((node) => news(node)))).flat()) {
      progress.end();
      say(line);
    }
    if (all.every((each) => each?.isSafe)) return true;
    votes = Math.max(...all.map((each) => each?.votes ?? 0));
    const text = nodes
      .map(({ name }, index) => {
        const each = all[index];
        return each === undefined ? `${name}: not responding` : progressText(name, each);
      })
      .join("; ");
    progress.tell(text);
    if (!progress.isShown && text !== printed.text && Date.now() - printed.at >= lineEveryMs) {
      say(text);
      printed = { text, at: Date.now() };
    }
    return false;
  }
  await until(isSafe, { pauseMs: () => recountDelayMs(votes) }).finally(progress.end);
  return nodes;
}

/** Undefined if the node may only be too busy to respond. */
async function progressOf(
  client: Client,
  { id, name }: NodeView,
): Promise<EvacuationProgress | undefined> {
  try {
    return await client.evacuationProgress(id);
  } catch (error) {
    if (!hasCode(error, "NODE_AWAY")) throw error;
    const seen = (await client.nodes()).find((node) => node.id === id);
    if (seen !== undefined && mayBeBusy(seen)) return undefined;
    throw new BlanketError(
      "NODE_AWAY",
      `${name} became unreachable before its evacuation finished; start it and repeat this command, or run \`blanket rm node ${name}\` to see what would be lost.`,
      { node: name },
    );
  }
}

/** An overloaded node can miss enough probes to count as dead for a while. */
function mayBeBusy({ state, evidence, lastSeenAt }: NodeView): boolean {
  if (state === "alive" || state === "suspect") return true;
  return evidence === "unanswered" && Date.now() - Date.parse(lastSeenAt) < silenceMsMax;
}
