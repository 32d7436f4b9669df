import { needsCleanup } from "../../core/cleanup/order.ts";
import { limits } from "../../core/limits.ts";
import { votersOf } from "../../core/record/record.ts";
import { type Command, endsAttempt } from "../../core/register/commands.ts";
import type { Outcome, CleanupOrder } from "../../core/register/value.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { Decisions } from "./decisions.ts";

interface CleanupOrdersDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
}

type Numbers = WeakMap<LiveTask, Pick<CleanupOrder, "attempt" | "boot" | "seq">>;

/**
 * Adds a cleanup order to each command that ends a failed attempt. It wraps the proposer, because
 * attempts end in many ways: by their owner, in recovery, by failover and by an operator.
 */
export function withCleanupOrders(deps: CleanupOrdersDeps, decisions: Decisions): Decisions {
  const numbers: Numbers = new WeakMap();
  return {
    ...decisions,
    decide(task, change) {
      if (task.working.decided.spec.cleanup === undefined) return decisions.decide(task, change);
      const command = withOrder(deps, numbers, task, change.command);
      return decisions.decide(task, { ...change, command });
    },
  };
}

function withOrder(
  { options, session, members }: CleanupOrdersDeps,
  numbers: Numbers,
  task: LiveTask,
  command: Command,
): Command {
  if (!endsAttempt(command) || command.kind === "release") return command;
  const { working } = task;
  const { value } = working.decided;
  const createdAt = Math.round(members.time());
  const { n: attempt, outcome = { kind: "lost", at: createdAt } } = command;
  if (value.phase !== "CLAIMED" || value.n !== attempt) return command;
  if (!needsCleanup(working, attempt, outcome)) return command;
  // A command may be proposed many times, and each unused number is a gap in the tombstones.
  let number = numbers.get(task);
  if (number?.attempt !== attempt || number.boot !== session.boot) {
    session.seq += 1;
    number = { attempt, boot: session.boot, seq: session.seq };
    numbers.set(task, number);
  }
  const cleanup: CleanupOrder = {
    ...number,
    origin: options.nodeId,
    createdAt,
    voters: votersOf(working),
    node: value.owner,
    nodeName: members.nameOf(value.owner),
    outcome: brief(outcome),
    ...(working.checkpoint && { checkpoint: working.checkpoint }),
  };
  return { ...command, cleanup };
}

/** Keeps the register's value small. */
function brief({ kind, at, exitCode, signal, reason }: Outcome): Outcome {
  return {
    kind,
    at,
    ...(exitCode !== undefined && { exitCode }),
    ...(signal !== undefined && { signal }),
    ...(reason !== undefined && {
      reason: reason.slice(0, limits.messageLineCharactersMax).toWellFormed(),
    }),
  };
}
