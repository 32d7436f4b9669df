import { Type } from "typebox";

import { scopes, type Scope } from "../../core/access/scope.ts";
import { riskKinds } from "../../core/membership/isolation.ts";
import type { Route } from "../rest/route.ts";
import { Rfc3339, Unconfined } from "./shared.ts";

const ScopeChoice = Type.Enum([...scopes] as Scope[], {
  description:
    "`read` allows reading, `submit` also allows submitting and changing tasks, and `admin` allows everything.",
});

const ownDescription = "The token can change and enter only its owner's tasks and schedules.";

const ownerFields = {
  account: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 256,
      description:
        "The Unix account that the token acts as. Unless the scope is `admin`, it implies `own`, and a `maxPriority` of 0 by default.",
    }),
  ),
  user: Type.Optional(
    Type.String({ description: "The owner of the token's tasks. Default: its name." }),
  ),
  maxPriority: Type.Optional(
    Type.Integer({
      minimum: -1_000_000,
      maximum: 1_000_000,
      description: "The highest priority that the token can give a task. Default: no limit.",
    }),
  ),
};

/** Mirrors `TokenView` in core. */
const AccessToken = Type.Object(
  {
    id: Type.String({ examples: ["3f9a0c51d27be684"] }),
    name: Type.String({
      description: "Identifies the caller in `submittedBy` and in the audit log.",
      examples: ["ci"],
    }),
    scope: ScopeChoice,
    types: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "The task types that the token is restricted to. Absent if it is unrestricted.",
        examples: [["render"]],
      }),
    ),
    ...ownerFields,
    own: Type.Optional(Type.Literal(true, { description: ownDescription })),
    fromLink: Type.Optional(Type.Literal(true, { description: "It comes from a sign-in link." })),
    issuer: Type.Optional(
      Type.Object(
        {
          token: Type.Optional(Type.String()),
          user: Type.Optional(Type.String()),
          node: Type.Optional(Type.String()),
        },
        { description: "Who created that link: a `token`, or a Unix `user` on a `node`." },
      ),
    ),
    createdAt: Rfc3339,
    createdBy: Type.String({ examples: ["local"] }),
    expiresAt: Type.Union([Rfc3339, Type.Null()], {
      description: "null if the token does not expire.",
    }),
  },
  { title: "AccessToken" },
);

const untold = Type.Array(Type.String(), {
  description:
    "Nodes that have not confirmed the change. They receive it when they are reachable again.",
  examples: [[]],
});

/** Mirrors `TokenWork` in core. */
const tokenWork = {
  schedules: Type.Array(Type.String(), {
    description: "The schedules that the token made or changed.",
    examples: [["nightly"]],
  }),
  tasks: Type.Array(Type.String(), {
    description:
      "The ids of the oldest 100 unfinished tasks that it made or changed, or that those schedules started.",
    examples: [[]],
  }),
  taskCount: Type.Integer({ description: "The number of all such tasks.", examples: [0] }),
  unstopped: Type.Array(Type.Object({ name: Type.String(), reason: Type.String() }), {
    description: "Up to 100 schedules and task ids that `stop` could not stop. Repeat the request.",
    examples: [[]],
  }),
};

export const NewTokenBody = Type.Object(
  {
    scope: ScopeChoice,
    types: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "Restricts a `read` or `submit` token to tasks of these types, with only the variables and uploads that each type allows. Default: unrestricted.",
      }),
    ),
    name: Type.Optional(Type.String({ description: "Default: derived from the token's id." })),
    ...ownerFields,
    own: Type.Optional(Type.Boolean({ description: ownDescription })),
    expires: Type.Optional(
      Type.Union([Type.Number(), Type.String()], {
        description:
          'The token\'s lifetime: seconds or a duration such as "30d". Default: no expiry.',
      }),
    ),
  },
  {
    additionalProperties: false,
    title: "NewAccessToken",
    examples: [{ scope: "submit", name: "ci", expires: "30d" }],
  },
);

export const listAccessTokens = {
  method: "GET",
  path: "/token/",
  scope: "admin",
  summary: "List access tokens, without their secrets.",
  answers: { 200: Type.Array(AccessToken) },
} as const satisfies Route;

export const createAccessToken = {
  method: "POST",
  path: "/token/",
  scope: "admin",
  refusesAnybody: true,
  summary: "Create an access token. Its secret is returned only once.",
  body: NewTokenBody,
  answers: {
    201: Type.Interface([AccessToken], {
      token: Type.String({
        description: "The secret. Send it as `Authorization: Bearer SECRET`.",
        examples: ["blanket_access_…"],
      }),
      untold,
      unconfined: Unconfined,
    }),
  },
  errors: ["TOKEN_EXISTS", "QUEUE_FULL", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;

export const removeAccessToken = {
  method: "DELETE",
  path: "/token/:id",
  scope: "admin",
  refusesAnybody: true,
  summary: "Revoke an access token, and the tokens from its sign-in links, on all nodes.",
  params: Type.Object({
    id: Type.String({
      description: "A token's name, id or unique id prefix.",
      examples: ["ci"],
    }),
  }),
  query: Type.Object(
    {
      stop: Type.Optional(
        Type.Boolean({
          description:
            "Also pause the schedules and cancel the tasks that the token made or changed. The token may have been revoked earlier.",
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: Type.Interface([AccessToken], {
      untold,
      linkTokens: Type.Optional(
        Type.Array(Type.String(), {
          description:
            "The tokens from its sign-in links that were revoked with it. Their work counts as its own.",
          examples: [["web-e4472270"]],
        }),
      ),
      ...tokenWork,
    }),
  },
} as const satisfies Route;

export const signOut = {
  method: "POST",
  path: "/token/sign-out",
  // No link gives less.
  scope: "submit",
  summary: "Revoke the caller's own token on all nodes, if it comes from a sign-in link.",
  answers: {
    200: Type.Object({
      revoked: Type.Boolean({ description: "False if the caller has no token from a link." }),
      untold,
    }),
  },
} as const satisfies Route;

/** Mirrors `CallerView` in core. */
const Caller = Type.Object(
  {
    name: Type.String({
      description: "The token's name, or `local` or `anybody` without a token.",
      examples: ["ci"],
    }),
    scope: Type.Enum([...scopes] as Scope[], {
      description: "What the caller may do. Always `read` on a read-only node.",
    }),
    types: Type.Union([Type.Array(Type.String()), Type.Null()], {
      description: "The task types that the token is restricted to, or null.",
    }),
    owner: Type.String({ description: "The owner that the caller's tasks get.", examples: ["ci"] }),
    account: Type.Optional(
      Type.String({ description: "The Unix account that the caller's tasks run as." }),
    ),
    own: Type.Boolean({ description: ownDescription }),
    maxPriority: Type.Union([Type.Integer(), Type.Null()]),
    timeoutMax: Type.Optional(
      Type.Number({ description: "The `timeout_max` that binds the caller, in seconds." }),
    ),
    task: Type.Optional(
      Type.String({
        description: "The id of the task that calls with the rights of its submitter.",
      }),
    ),
    node: Type.String({ description: "The node that responded.", examples: ["rabbit"] }),
  },
  { title: "Caller" },
);

export const showCaller = {
  method: "GET",
  path: "/whoami",
  scope: "read",
  isForRestricted: true,
  summary: "Get the caller's name and permissions.",
  answers: { 200: Caller },
} as const satisfies Route;

export const createJoinToken = {
  method: "POST",
  path: "/cluster/join-token",
  scope: "admin",
  refusesAnybody: true,
  summary: "Get a join token for adding a node to the cluster.",
  answers: {
    200: Type.Object({
      token: Type.String({
        description: "Pass it to `blanket node --join`.",
        examples: ["blanket1_…"],
      }),
    }),
  },
} as const satisfies Route;

const nodeNames = (description: string, example: readonly string[]) =>
  Type.Array(Type.String(), { description, examples: [example] });

export const rotateSecret = {
  method: "POST",
  path: "/cluster/rotate-secret",
  scope: "admin",
  refusesAnybody: true,
  summary: "Give all live members a new cluster secret, and revoke older join tokens.",
  answers: {
    200: Type.Object({
      token: Type.String({
        description: "A join token with the new secret.",
        examples: ["blanket1_…"],
      }),
      nodes: nodeNames("The members that accept only the new secret.", ["otter", "rabbit"]),
      interrupted: nodeNames(
        "Members that stored the new secret and then became unreachable. They finish when they reconnect.",
        [],
      ),
      away: nodeNames("Members that missed the rotation and need a new join token.", ["badger"]),
    }),
  },
  errors: ["FEATURE_UNSUPPORTED", "NODE_AWAY", "NODE_SYNCING"],
} as const satisfies Route;

export const listIsolationRisks = {
  method: "GET",
  path: "/cluster/accounts/risks",
  scope: "admin",
  refusesAnybody: true,
  summary: "List the ways around the isolation of people, in the cluster and on this machine.",
  answers: {
    200: Type.Array(
      Type.Object({
        kind: Type.Enum([...riskKinds]),
        subject: Type.String({
          description:
            "A node, a token, a schedule or a place on the machine. Empty for `unrotated`.",
        }),
        account: Type.Optional(
          Type.String({ description: "The account of an orphaned token or schedule." }),
        ),
      }),
    ),
  },
  errors: [],
} as const satisfies Route;

export const liftIsolation = {
  method: "DELETE",
  path: "/cluster/accounts",
  scope: "admin",
  refusesAnybody: true,
  summary:
    "Stop isolating people, so that nodes without the setting `accounts` can start and join.",
  answers: { 200: Type.Object({ wasIsolated: Type.Boolean() }) },
  errors: ["TASK_UNDECIDED", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;
