import { sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { type Command, type AttemptCommand, endsAttempt } from "./commands.ts";
import { acceptsRevision, type Revisions } from "./revision.ts";
import { isClaimedBy, type Outcome, type Value } from "./value.ts";

/**
 * Whether `value`, which this proposal found instead of producing, already reflects `command`. An
 * earlier ballot for the command may have been decided without the proposer learning of it.
 * `before` is the value that the proposer knew before its first ballot.
 */
export function isInForce(command: Command, value: Value, before: Value): boolean {
  if (endsAttempt(command)) return hasEndedBy(command, value);
  switch (command.kind) {
    case "claim":
      return isAttemptOf(value, command.by, before.n + 1);
    case "edit":
    case "amend":
      return value.ops.includes(command.op);
    case "settle":
      return isClosedWith(value, command.outcome);
    case "cancel":
      return isCancelled(value, command.revisions);
    case "expire":
      return isClosedAs(value, "expired");
    case "move":
      return value.phase === "MOVED" && sameData(value.to, command.to);
    case "create":
    case "require":
      return value.specHash === command.specHash;
    case "read":
      return true;
  }
}

function hasEndedBy(command: AttemptCommand, value: Value): boolean {
  switch (command.kind) {
    case "release":
    case "retry":
      return isOpenAt(value, command.n);
    case "finish":
      return isClosedWith(value, command.outcome);
    case "giveup":
      return isClosedAs(value, command.why) && value.n === command.n;
  }
}

function isOpenAt(value: Value, n: number): boolean {
  return value.phase === "OPEN" && value.n === n;
}

/** Includes a claimed task whose owner has yet to stop it. */
function isCancelled(value: Value, revisions: Revisions): boolean {
  if (!acceptsRevision(revisions, value.rev)) return false;
  return value.phase === "CLAIMED" ? value.stop : isClosedAs(value, "cancelled");
}

function isClosedWith(value: Value, outcome: Outcome): boolean {
  return value.phase === "CLOSED" && sameData(value.outcome, outcome);
}

function isClosedAs(value: Value, why: string): boolean {
  return value.phase === "CLOSED" && value.why === why;
}

function isAttemptOf(value: Value, node: NodeId, n: number): boolean {
  return isClaimedBy(value, node) && value.n === n;
}
