import { assert } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { answer, type AcceptorContext } from "../../core/register/acceptor.ts";
import type { Command } from "../../core/register/commands.ts";
import { startProposal, stepProposal } from "../../core/register/proposer.ts";
import type { Content, Value } from "../../core/register/value.ts";
import type { TaskSpec } from "../../core/task/spec.ts";

/** One change of a register whose only voter is this node. */
export interface LoneChange {
  readonly self: NodeId;
  readonly boot: number;
  readonly register: RegisterState;
  readonly command: Command;
  /** What the value names now, and what an edit brings. */
  readonly contents: readonly Content[];
  /** Unix milliseconds that the clock must have come to. */
  readonly notBefore?: number;
  readonly context: AcceptorContext;
}

/** What came of it; only a change that was applied needs to be written. */
export type LoneResult =
  | { readonly kind: "refused"; readonly why: "early" | "leased" }
  | {
      readonly kind: "decided";
      readonly applied: boolean;
      readonly value: Value;
      /** What `value` names. */
      readonly spec: TaskSpec;
      readonly register: RegisterState;
    };

/**
 * Runs one proposal to its end against this node's own vote, within one turn of the loop: promise,
 * vote and whatever else the change writes can go to disk in one batch. It must not be done with
 * more voters (docs/decisions/0005-one-voter-in-one-turn.md).
 */
export function decideAlone(change: LoneChange): LoneResult {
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
  assert(end?.kind === "done", `the proposal for ${id} stands still`);
  const { result } = end;
  if (result.kind === "refused") return result;
  assert(result.kind === "decided", `${id} could not be decided alone: ${result.kind}`);
  const { applied, value, spec } = result;
  return { kind: "decided", applied, value, spec, register };
}
