import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { exampleId, IdParams, plainBody, taskFaults } from "./shared.ts";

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
  summary: "Open a WebSocket that carries one TCP connection to a port of a running task.",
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
