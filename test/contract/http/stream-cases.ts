import type { OperationCases } from "./case.ts";

/** These requests are not upgrades. test/e2e has the streams themselves. */
function withoutUpgrade(verb: string): OperationCases {
  return {
    right: [`/task/RUNNING/${verb}`, "BODY_MALFORMED"],
    wrong: [`/task/WAITING/${verb}`, "TRANSITION_ILLEGAL"],
    boundary: [`/task/RUNNING/${verb}?token=x`, "QUERY_INVALID"],
  };
}

export const streamCases: Readonly<Record<string, OperationCases>> = {
  "GET /task/{id}/attach": withoutUpgrade("attach"),
  "GET /task/{id}/exec": withoutUpgrade("exec"),
  "GET /task/{id}/forward": withoutUpgrade("forward"),
  "GET /task/{id}/commands": {
    right: ["/task/RUNNING/commands", 200],
    wrong: ["/task/nothing/commands", "TASK_UNKNOWN"],
    boundary: ["/task/WAITING/commands", 200],
  },
  "GET /node/{id}/commands": {
    right: ["/node/rabbit/commands", 200],
    wrong: ["/node/otter/commands", "NODE_UNKNOWN"],
    boundary: ["/node/%00/commands", "NODE_UNKNOWN"],
  },
  "POST /task/{id}/signal": {
    right: ["/task/RUNNING/signal", 200, { signal: "usr1" }],
    wrong: ["/task/SUCCESS/signal", "TRANSITION_ILLEGAL", { signal: "USR1" }],
    boundary: ["/task/RUNNING/signal", "FIELD_INVALID", { signal: "0" }],
  },
};
