import { assert } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { answer, type AcceptorContext } from "../../core/register/acceptor.ts";
import type { Command } from "../../core/register/commands.ts";
import { startProposal, stepProposal } from "../../core/register/proposer.ts";
import type { Content, Value } from "../../core/register/value.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";

/** A change to a register whose only voter is this node. */
export interface SingleVoterChange {
  readonly self: NodeId;
  readonly boot: number;
  readonly register: RegisterState;
  readonly command: Command;
  /** The current spec and, for an edit, the new one. */
  readonly contents: readonly Content[];
  /** Unix milliseconds. The clock must have reached this time. */
  readonly notBefore?: number;
  readonly context: AcceptorContext;
}

/** The register needs to be written only if the change was applied. */
export type SingleVoterResult =
  | { readonly kind: "refused"; readonly why: "early" | "leased" }
  | {
      readonly kind: "decided";
      readonly applied: boolean;
      readonly value: Value;
      /** The spec whose hash is in `value`. */
      readonly spec: TaskSpec;
      readonly register: RegisterState;
    };

/**
 * Runs both phases of a proposal synchronously against this node's own vote, so that the promise,
 * the vote and the change's other writes go to disk in one batch. This is unsafe with more voters,
 * because another node could act on a promise that is not on disk yet.
 * @see docs/protocol.md#a-single-voter
 */
export function decideAsSingleVoter(change: SingleVoterChange): SingleVoterResult {
  const { self, boot, command, contents, notBefore, context } = change;
  let { register } = change;
  const { id, epoch, voters, fast, init, promised, acceptedBallot } = register;
  let [proposal, effects] = startProposal({
    id,
    epoch,
    voters,
    ...(fast === undefined ? {} : { fast }),
    ...(init === undefined ? {} : { init }),
    self,
    boot,
    command,
    roundSeen: promised.round,
    ...(notBefore === undefined ? {} : { notBefore }),
    fastAllowed: promised.round === 0 && acceptedBallot.round === 0,
    contents,
  });
  for (let [effect] = effects; effect?.kind === "send"; [effect] = effects) {
    const { reply, state } = answer(register, effect.request, context);
    register = state ?? register;
    [proposal, effects] = stepProposal(proposal, { kind: "reply", from: self, reply });
  }
  const [end] = effects;
  assert(end?.kind === "done", `the proposal for ${id} did not finish`);
  const { result } = end;
  if (result.kind === "refused") return result;
  assert(result.kind === "decided", `the only voter could not decide ${id}: ${result.kind}`);
  const { applied, value, spec } = result;
  return { kind: "decided", applied, value, spec, register };
}
