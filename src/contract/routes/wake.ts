import { Type } from "typebox";

import { wakeStates } from "../../core/membership/wake.ts";
import type { Route } from "../rest/route.ts";
import { NodeParams, Rfc3339 } from "./shared.ts";

export const WakeOnLan = Type.Object(
  {
    interfaces: Type.Array(
      Type.Object({
        mac: Type.String({ examples: ["3c:7c:3f:1e:42:a9"] }),
        cidr: Type.String({ examples: ["192.168.1.20/24"] }),
      }),
    ),
    state: Type.Enum(wakeStates, {
      description:
        "`no-answer` and `took-nothing`: how the last try failed. `no-sender`: no live node is on its subnet.",
    }),
    sender: Type.Union([Type.String(), Type.Null()], {
      description: "The node that sends the packets.",
    }),
    pausedUntil: Type.Union([Rfc3339, Type.Null()], {
      description: "The end of the pause after a failed try.",
    }),
  },
  { description: "Present if it has the setting `wake_on_lan`." },
);

export const wakeNode = {
  method: "PUT",
  path: "/node/:id/wake",
  scope: "submit",
  isForRestricted: true,
  summary: "Start to wake a machine that has the setting `wake_on_lan`, unless it is on.",
  params: NodeParams,
  answers: { 202: Type.Object({ id: Type.String({ description: "The node's id." }) }) },
  errors: ["TRANSITION_ILLEGAL", "NODE_AWAY"],
} as const satisfies Route;
