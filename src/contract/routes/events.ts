import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { CommaList, plainBody } from "./shared.ts";

export const followEvents = {
  method: "GET",
  path: "/events",
  scope: "read",
  isForRestricted: true,
  summary: "Stream the cluster's events as server-sent events.",
  query: Type.Object(
    {
      types: Type.Optional({
        ...CommaList,
        description:
          "Comma-separated event names (`task:ended`) or groups (`task`, `node`, `worker`).",
        examples: ["task:ended,node"],
      }),
    },
    { additionalProperties: false },
  ),
  headers: Type.Object({
    "Last-Event-ID": Type.Optional(
      Type.String({
        description: "Resume after the event with this id.",
        examples: ["Kd3vQx7u.4.18211"],
      }),
    ),
  }),
  answers: {
    200: plainBody(
      "text/event-stream",
      "An event stream. A `gap` event means that events may have been missed.",
      'event: task:ended\nid: Kd3vQx7u.4.18211\ndata: {"event":"task:ended", …}\n\n',
    ),
  },
  errors: ["STREAMS_TOO_MANY"],
} as const satisfies Route;
