import { BlanketError } from "../../../src/core/errors.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import { lacksQuorum } from "../judge/copies.ts";
import { Finding } from "../judge/finding.ts";
import type { World } from "../world.ts";

/** What users are told where something is not possible; any other error is a finding. */
const refusals: ReadonlySet<string> = new Set([
  "STORE_UNAVAILABLE",
  "RECORD_DAMAGED",
  "NODE_STOPPING",
  "KEY_REUSED",
  "TRANSITION_ILLEGAL",
  "TASK_UNKNOWN",
  "TYPE_UNKNOWN",
  "QUEUE_FULL",
  "PEER_UNREACHABLE",
  "NODE_AWAY",
  "NODE_UNKNOWN",
  "NODE_SYNCING",
  "TASK_UNDECIDED",
  "FEATURE_UNSUPPORTED",
  "SCHEDULE_UNKNOWN",
  "HOOK_UNKNOWN",
  "HOOK_UNAVAILABLE",
  "DATA_UNKNOWN",
  "DATA_IN_USE",
  // An edit whose time goes with another one that the user had not seen.
  "FIELD_INVALID",
]);

/** A question that a daemon was asked. */
export interface RpcRequest {
  readonly verb: string;
  /** Id of the task that it is about, or what else there is to say of it. */
  readonly about: string;
  readonly machine: Machine;
  /** Virtual time. */
  readonly askedAt: number;
}

/** The users' side of REST: asks nodes, and tells the judge what it was answered. */
export interface Client {
  /** Where the node serves: asks it, and does not wait. */
  ask<T>(
    machine: Machine,
    what: readonly [verb: string, about: string],
    act: (control: Control) => Promise<T>,
    answered: (answer: T, question: RpcRequest) => void,
  ): void;
  /** Questions that living daemons have not answered. */
  unanswered(): readonly RpcRequest[];
}

export function createClient(world: World): Client {
  const { trace, judge, timeline } = world;
  /** With the number of the daemon that was asked. */
  const open = new Map<RpcRequest, number>();

  function refused(question: RpcRequest, error: unknown): void {
    const { machine, about } = question;
    const code = error instanceof BlanketError ? error.code : undefined;
    judge.refused(machine, about, error);
    if (code !== undefined && refusals.has(code)) return;
    // A task's uploads are only on a majority of its voters. A takeover does not restore them.
    if (code === "FILES_GONE" && (lacksQuorum(world, about) || judge.hasLostQuorum(about))) return;
    judge.find(new Finding("crash", `${machine.name} answers ${String(error)}`, error));
  }

  return {
    ask(machine, [verb, about], act, answered) {
      if (!machine.isServing()) return;
      const question = { verb, about, machine, askedAt: timeline.now() };
      open.set(question, machine.daemons());
      trace.count(machine.name, "question", () => `${verb} ${about}`);
      machine.ask(act).then(
        (answer) => {
          open.delete(question);
          trace.count(machine.name, "answer", () => `${verb} ${about}`);
          answered(answer, question);
        },
        (error: unknown) => {
          open.delete(question);
          trace.count(machine.name, "refusal", () => `${verb} ${about}: ${String(error)}`);
          refused(question, error);
        },
      );
    },
    unanswered: () =>
      [...open].flatMap(([question, daemon]) => {
        const { machine } = question;
        return machine.hasDaemon() && machine.daemons() === daemon ? [question] : [];
      }),
  };
}
