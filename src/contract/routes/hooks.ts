import { Type } from "typebox";

import { outcomes } from "../../core/hook/hook.ts";
import { schemes } from "../../core/task-type/hook-table.ts";
import type { Route } from "../rest/route.ts";
import { plainBody } from "./shared.ts";

const textOrNull = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });

const hookName = Type.String({ description: "A hook's name.", examples: ["push"] });

const DeliveryResult = Type.Object(
  {
    outcome: Type.Enum([...outcomes]),
    task: textOrNull("The id of its task."),
    reason: textOrNull("Why it started no task, or a warning about the task."),
  },
  { title: "DeliveryResult" },
);

const Delivery = Type.Object(
  {
    hook: hookName,
    at: Type.String({ description: "RFC 3339.", examples: ["2026-01-05T09:30:00.000Z"] }),
    node: Type.String({ description: "The node that received it.", examples: ["rabbit"] }),
    ...DeliveryResult.properties,
    event: Type.Optional(Type.String({ description: "Equal for the deliveries of one event." })),
  },
  { title: "Delivery" },
);

/** Mirrors `HookView` in core. */
const Hook = Type.Object(
  {
    name: hookName,
    type: Type.String({ examples: ["build"] }),
    verify: Type.Enum([...schemes]),
    secret: Type.String({ description: "The secret's name.", examples: ["GIT_HOOK"] }),
    problem: textOrNull("Why it refuses every delivery."),
    deliveries: Type.Array(Delivery, { description: "Newest first." }),
    unanswered: Type.Array(Type.String(), { description: "Nodes whose deliveries are missing." }),
  },
  { title: "Hook" },
);

export const listHooks = {
  method: "GET",
  path: "/hook/",
  scope: "read",
  summary: "List the webhooks of the applied types, with their recent deliveries to all nodes.",
  query: Type.Object(
    {
      deliveries: Type.Optional(
        Type.Boolean({ description: "If false, asks no other node and lists no deliveries." }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Type.Array(Hook) },
} as const satisfies Route;

export const deliverHook = {
  method: "POST",
  path: "/hook/:name",
  isOpen: true,
  isHook: true,
  summary: "Deliver an event to a webhook. The hook's secret takes the place of an access token.",
  params: Type.Object({ name: hookName }),
  body: plainBody("application/octet-stream", "The event, of any type.", '{"ref": "main"}'),
  answers: { 200: DeliveryResult, 201: DeliveryResult, 202: DeliveryResult },
  errors: [
    "HOOK_UNKNOWN",
    "HOOK_UNAVAILABLE",
    "SIGNATURE_INVALID",
    "ENVIRONMENT_INVALID",
    "VARIABLE_MISSING",
    "TYPE_UNKNOWN",
    "TYPE_INVALID",
    "SECRET_MISSING",
    "SPEC_TOO_LARGE",
    "UPLOAD_TOO_LARGE",
    "KEY_REUSED",
    "QUEUE_FULL",
    "TASK_UNDECIDED",
  ],
} as const satisfies Route;
