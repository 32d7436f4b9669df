import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { Rfc3339 } from "./shared.ts";

/** Mirrors `ChannelView` in core. */
const Channel = Type.Object(
  {
    name: Type.String({ examples: ["ops"] }),
    kind: Type.String({
      description:
        "`webhook`, `mail`, `task`, `heartbeat` or `queue`, or `unknown` if no node has the channel.",
      examples: ["webhook"],
    }),
    isDefault: Type.Optional(
      Type.Boolean({
        description: "Set if it gets the alerts of schedules that name no channels.",
      }),
    ),
    nodes: Type.Array(Type.String(), {
      description: "The live nodes that have the channel, in the order in which they take turns.",
      examples: [["rabbit"]],
    }),
    ownerNodes: Type.Optional(
      Type.Array(Type.String(), {
        description: "Those of `nodes` on which it has `{owner}`. Absent if there are none.",
      }),
    ),
    pending: Type.Integer({ description: "Messages that have not been delivered yet." }),
    error: Type.Union([Type.String(), Type.Null()], {
      description: "Why they have not, or else why the latest message did not reach everybody.",
    }),
    pausedUntil: Type.Optional(
      Type.With(Rfc3339, {
        description: "Set while those messages wait because the receiver has failed.",
      }),
    ),
  },
  { title: "Channel" },
);

export const listChannels = {
  method: "GET",
  path: "/channel/",
  scope: "read",
  summary: "List the notification channels, without their addresses and secrets.",
  answers: { 200: Type.Array(Channel) },
} as const satisfies Route;

export const testChannel = {
  method: "POST",
  path: "/channel/:name/test",
  scope: "admin",
  summary: "Send a test message to a channel, once.",
  params: Type.Object({
    name: Type.String({ description: "A channel's name.", examples: ["ops"] }),
  }),
  answers: {
    200: Type.Object(
      {
        id: Type.String({ examples: ["msg_5f0c3a8e6b1d4e7f9a2c8b0d1e3f4a5b"] }),
        channel: Type.String({ examples: ["ops"] }),
        node: Type.String({ description: "The node that sent it.", examples: ["rabbit"] }),
        account: Type.Optional(
          Type.Union([Type.String(), Type.Null()], {
            description:
              "Set if the channel has `{owner}`: the caller's account, which got the test too, or null if they have none.",
          }),
        ),
      },
      { title: "ChannelTest" },
    ),
  },
  errors: ["CHANNEL_UNKNOWN", "DELIVERY_FAILED", "NODE_AWAY"],
} as const satisfies Route;
