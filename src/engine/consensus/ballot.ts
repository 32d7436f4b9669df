import type { NodeId } from "../../core/ids.ts";
import type { Reply, Request } from "../../core/register/messages.ts";
import type {
  ProposalEffect,
  ProposalEvent,
  ProposalInput,
  ProposalResult,
} from "../../core/register/proposal.ts";
import { startProposal, stepProposal } from "../../core/register/proposer.ts";
import { quorum } from "../../core/register/value.ts";
import type { Clock } from "../../ports/clock.ts";
import { createHedge, type Hedge } from "../base/hedge.ts";

/** How one ballot reaches the voters. */
export interface BallotDeps {
  readonly clock: Clock;
  /** Undefined where the voter did not answer. */
  askVoter(voter: NodeId, request: Request): Promise<Reply | undefined>;
  /** Puts those first who are asked first. Absent where all are asked at once. */
  readonly quickestFirst?: (voters: readonly NodeId[]) => readonly NodeId[];
}

type Send = Extract<ProposalEffect, { kind: "send" }>;

/** The most that one ballot may take before another one is tried. */
const ballotMsMax = 2_000;

/**
 * Runs one ballot to its end: sends what the proposer's machine wants sent and steps it with what
 * comes back. A majority is asked at first, and the others where one of those is silent, refuses or
 * takes long. It ends early where too few voters are left to answer.
 */
export function runBallot(deps: BallotDeps, input: ProposalInput): Promise<ProposalResult> {
  return new Promise((resolve) => {
    const silent = new Set<NodeId>();
    let others: Hedge | undefined;
    let [state, first] = startProposal(input);

    function step(event: ProposalEvent): void {
      const [next, effects] = stepProposal(state, event);
      state = next;
      follow(effects);
    }

    function sendFew(sends: readonly Send[]): void {
      if (deps.quickestFirst === undefined) return sends.forEach(send);
      const order = deps.quickestFirst(sends.map(({ to }) => to));
      const rank = ({ to }: Send): number => (silent.has(to) ? order.length : order.indexOf(to));
      const ranked = sends.toSorted((a, b) => rank(a) - rank(b));
      const few = quorum(ranked.length);
      others?.cancel();
      others = createHedge(deps.clock, () => ranked.slice(few).forEach(send));
      ranked.slice(0, few).forEach(send);
    }

    function send({ to, request }: Send): void {
      deps.askVoter(to, request).then(
        (reply) => (reply === undefined ? missed(to) : answered(to, reply)),
        () => missed(to),
      );
    }

    function answered(from: NodeId, reply: Reply): void {
      if (reply.kind === "nack") others?.fire();
      step({ kind: "reply", from, reply });
    }

    function missed(voter: NodeId): void {
      others?.fire();
      silent.add(voter);
      const left = input.voters.length - silent.size;
      if (left < quorum(input.voters.length)) step({ kind: "timeout" });
    }

    function follow(effects: readonly ProposalEffect[]): void {
      const sends = effects.filter((effect) => effect.kind === "send");
      if (sends.length > 0) sendFew(sends);
      // Content is never needed: voters hold that of what they hold, and promises bring it along.
      const done = effects.find((effect) => effect.kind === "done");
      if (done === undefined) return;
      cancel();
      others?.cancel();
      resolve(done.result);
    }

    const cancel = deps.clock.after(ballotMsMax, () => step({ kind: "timeout" }));
    follow(first);
  });
}
