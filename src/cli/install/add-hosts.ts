// Installs nodes on hosts, for `blanket add`. @see docs/install.md#over-ssh

import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { harmless } from "../../present/harmless.ts";
import { upgradeRemedy } from "../../present/older-nodes.ts";
import { isSleepIgnored, quorumText, sleepIgnoredText } from "../../present/sleep.ts";
import { say } from "../terminal/terminal.ts";
import type { Archives } from "./archive.ts";
import { whyClockWrong, whyUnfit } from "./host-facts.ts";
import { type Host, refuse, type Work } from "./hosts.ts";
import { unreachable } from "./reach.ts";
import type { Addition, Note, Outcome } from "./request.ts";
import { isReleaseTooOld, tooOldText, whyClusterTooOld } from "./too-old.ts";

export type Wish = Pick<Addition, "settings" | "called" | "isPrefixChosen" | "isDryRun">;

const countedMsMax = 5_000;

/** The hosts join the cluster of `client`. Without one, a host founds a cluster. */
export async function addWork(
  archives: Archives,
  client: Client | undefined,
  wish: Wish,
): Promise<Work<Host>> {
  const nodes = (await client?.nodes()) ?? [];
  // The cluster already works without the nodes that it refuses.
  refuse(whyClusterTooOld(nodes.filter(({ isRefused }) => !isRefused)));
  const join = await client?.joinToken();
  const request = {
    action: "add",
    ...wish,
    token: join?.token,
    names: nodes.flatMap(({ name, state }) => (state === "alive" ? name : [])),
    members: nodes.map(({ id, name, state, evidence }) => ({ id, name, state, evidence })),
  } as const;
  return async (session, facts, note) => {
    refuse(
      whyUnfit(facts),
      whyClockWrong(facts),
      isReleaseTooOld(facts.release) &&
        `it has ${facts.current}, which is ${tooOldText}; ${upgradeRemedy}.`,
    );
    const archive = await archives.find(facts.arch)();
    const keepsVersion = facts.current !== "" && facts.current !== archive.version;
    if (keepsVersion)
      note(`it keeps ${facts.current}; \`blanket upgrade\` installs ${archive.version}.`);
    const outcome = await session.run(request, facts, keepsVersion ? undefined : archive);
    if (client && !wish.isDryRun) await untilCounted(client, outcome.node);
    await noteIfBlocked(outcome, note);
    return outcome;
  };
}

/** Says how `add` has changed which machines must be on, also if one of its hosts has failed. */
export async function withVoterAdvice(client: Client, add: () => Promise<void>): Promise<void> {
  // There may be no node yet, and `add` itself reports one that does not answer.
  const readNodes = () => client.nodes().catch(() => []);
  const before = await readNodes();
  try {
    await add();
  } finally {
    for (const line of voterAdvice(before, await readNodes())) say(harmless(line));
  }
}

export function voterAdvice(
  before: readonly NodeView[],
  after: readonly NodeView[],
): readonly string[] {
  if (isSleepIgnored(after))
    return [`Note: ${sleepIgnoredText}. Choose one with \`blanket add --no-sleeps HOST\`.`];
  const lines = after
    .filter(({ id, sleeps }) => sleeps && !before.some((node) => node.id === id && node.sleeps))
    .map(({ name }) => `${name} may now be off at any time.`);
  const quorum = quorumText(after);
  if (quorum === undefined || quorumText(before) !== undefined) return lines;
  return [
    ...lines,
    `Now ${quorum}, or schedules and tasks stop. If one is often off, run \`blanket add --sleeps HOST\`.`,
  ];
}

/** The node that we call lets a new one vote only when it has heard that it is in sync. */
async function untilCounted(client: Client, name: string | undefined): Promise<void> {
  async function isCounted() {
    const nodes = await client.nodes().catch(() => []);
    const node = nodes.find((each) => each.name === name && each.state === "alive");
    return node && !node.syncing && (node.clockOffsetMs !== null || node.evidence === "self");
  }
  await until(isCounted, { timeoutMs: countedMsMax });
}

async function noteIfBlocked({ addresses }: Outcome, note: Note): Promise<void> {
  const blocked = addresses && (await unreachable(addresses));
  if (blocked)
    note(
      `this machine cannot connect to ${blocked}. The node dials out, but other such nodes reach it only through a relay; open that port in its firewall.`,
    );
}
