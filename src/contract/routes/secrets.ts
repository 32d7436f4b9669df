import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { Rfc3339 } from "./shared.ts";

/** Mirrors `SecretView` in core. */
const Secret = Type.Object(
  {
    name: Type.String({ examples: ["DB_PASSWORD"] }),
    updatedAt: Rfc3339,
    updatedBy: Type.String({ examples: ["local"] }),
    usedBy: Type.Array(Type.String(), {
      description: "The task types on this node that list the secret, and the names in `files`.",
      examples: [["backup"]],
    }),
    files: Type.Optional(
      Type.Array(
        Type.Object({
          name: Type.String({ examples: ["./dump.toml"] }),
          tasks: Type.Integer({ description: "The number of its unfinished tasks." }),
          schedules: Type.Array(Type.String()),
        }),
        { description: "The submitted files that list the secret and have work to come." },
      ),
    ),
  },
  { title: "Secret" },
);

const params = Type.Object({
  name: Type.String({
    description: "The secret's name, which is also the name of its variable.",
    examples: ["DB_PASSWORD"],
  }),
});

const SecretBody = Type.Object(
  { value: Type.String({ description: "Text of at most 32 KiB. No route ever returns it." }) },
  { additionalProperties: false, title: "SecretValue", examples: [{ value: "correct horse" }] },
);

export const listSecrets = {
  method: "GET",
  path: "/secret/",
  scope: "read",
  summary: "List the cluster's secrets, without their values.",
  answers: { 200: Type.Array(Secret) },
} as const satisfies Route;

export const setSecret = {
  method: "PUT",
  path: "/secret/:name",
  scope: "admin",
  summary: "Create a secret or replace its value.",
  params,
  body: SecretBody,
  hasOwnParser: true,
  answers: { 200: Secret, 201: Secret },
  errors: ["SPEC_TOO_LARGE", "FEATURE_UNSUPPORTED", "TASK_UNDECIDED"],
} as const satisfies Route;

export const removeSecret = {
  method: "DELETE",
  path: "/secret/:name",
  scope: "admin",
  summary: "Delete a secret. Tasks that need it wait until it is set again.",
  params,
  answers: { 200: Secret },
  errors: ["SECRET_UNKNOWN", "FEATURE_UNSUPPORTED", "TASK_UNDECIDED"],
} as const satisfies Route;
