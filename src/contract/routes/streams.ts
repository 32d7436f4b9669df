import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { exampleId, IdParams, NodeParams, plainBody, Rfc3339, taskFaults } from "./shared.ts";

const errors = [
  ...taskFaults,
  "TRANSITION_ILLEGAL",
  "STREAM_REFUSED",
  "STREAMS_TOO_MANY",
  "FEATURE_UNSUPPORTED",
  "NODE_AWAY",
] as const;

const webSocket = {
  method: "GET",
  scope: "submit",
  isWebSocket: true,
  params: IdParams,
  answers: {
    101: plainBody("application/octet-stream", "A WebSocket. Each message is one frame."),
  },
  errors: [...errors, "BODY_MALFORMED"],
} as const;

export const attachTask = {
  ...webSocket,
  path: "/task/:id/attach",
  summary: "Open a WebSocket to the terminal of a running task, or to an interactive task.",
} as const satisfies Route;

export const execInTask = {
  ...webSocket,
  path: "/task/:id/exec",
  summary: "Open a WebSocket that runs a command with a task's directory, variables and limits.",
} as const satisfies Route;

export const forwardToTask = {
  ...webSocket,
  path: "/task/:id/forward",
  isForGuests: true,
  summary: "Open a WebSocket that carries one TCP connection to a port of a running task.",
} as const satisfies Route;

const OpenCommand = Type.Object(
  {
    task: Type.String({ examples: [exampleId] }),
    node: Type.String({ examples: ["otter"] }),
    program: Type.String({
      description: "The program's name without arguments, `shell`, or empty if it is not known.",
      examples: ["python3"],
    }),
    by: Type.String({
      description: "The person who opened it, or empty if it is not known.",
      examples: ["ana"],
    }),
    startedAt: Rfc3339,
    endsWithTask: Type.Boolean({ description: "It uses resources that the task has reserved." }),
  },
  { title: "OpenCommand" },
);

const OpenCommands = Type.Object(
  {
    commands: Type.Array(OpenCommand, { description: "Oldest first." }),
    missingNodes: Type.Array(Type.String(), {
      description: "The live nodes that may have more, and did not respond.",
      examples: [[]],
    }),
  },
  { title: "OpenCommands" },
);

export const listTaskCommands = {
  method: "GET",
  path: "/task/:id/commands",
  scope: "read",
  isForRestricted: true,
  summary: "List the commands that `exec` has open in a running or ended task.",
  params: IdParams,
  answers: { 200: OpenCommands },
} as const satisfies Route;

export const listNodeCommands = {
  method: "GET",
  path: "/node/:id/commands",
  scope: "read",
  summary: "List the commands that `exec` has open on a node. Stopping the node ends them.",
  params: NodeParams,
  answers: { 200: OpenCommands },
} as const satisfies Route;

export const signalTask = {
  method: "POST",
  path: "/task/:id/signal",
  scope: "submit",
  summary: "Send a signal to the program of a running task.",
  params: IdParams,
  body: Type.Object(
    { signal: Type.String({ description: "A name, with or without SIG, or a number." }) },
    { additionalProperties: false, examples: [{ signal: "CONT" }] },
  ),
  answers: {
    200: Type.Object({
      id: Type.String({ examples: [exampleId] }),
      signal: Type.String({ examples: ["SIGCONT"] }),
    }),
  },
  errors: [...errors, "KEEPER_UNAVAILABLE", "PEER_UNREACHABLE"],
} as const satisfies Route;
