import type { Client } from "../../client/client.ts";
import { scopes } from "../../core/access/scope.ts";
import { BlanketError } from "../../core/errors.ts";
import { unconfinedText } from "../../present/owners.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, refuseFlags, readWholeNumber } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import {
  renderTokens,
  rotationSentences,
  untoldSentence,
  workSentences,
} from "../present/tokens.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

const tokenFlags = {
  scope: {
    kind: "text",
    value: "SCOPE",
    summary:
      "Scope of the new token: read, submit or admin. read can only view. submit can also submit and change tasks, which lets it run any command unless --types restricts it. admin can do everything.",
  },
  types: {
    kind: "text",
    value: "TYPES",
    summary:
      "Restrict the new token to tasks of these types, separated by commas. It can set only the variables that a type declares, and upload only what the type allows.",
    fallback: "unrestricted",
  },
  expires: {
    kind: "text",
    value: "TIME",
    summary: "Lifetime of the new token, such as 30d.",
    fallback: "no expiry",
  },
  name: {
    kind: "text",
    value: "NAME",
    summary: "Name of the new token, shown in logs and in each task's submittedBy field.",
    fallback: "derived from its id",
  },
  user: {
    kind: "text",
    value: "NAME",
    summary: "Owner of the new token's tasks and schedules. Several tokens can have the same one.",
    fallback: "its name",
  },
  account: {
    kind: "text",
    value: "USER",
    summary:
      "Let the new token act as this Unix user, in a cluster with accounts. It implies --own and --max-priority 0.",
  },
  own: {
    kind: "switch",
    summary: "Let the new token change and enter only its owner's tasks and schedules.",
  },
  "max-priority": {
    kind: "text",
    value: "N",
    summary: "Highest priority that the new token can give a task.",
    fallback: "no limit",
  },
  stop: {
    kind: "switch",
    summary:
      "With rm: also pause the schedules and cancel the unfinished tasks that the token, or a token from its sign-in links, made or changed. It also works for a token that is already revoked.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

const createFlags = ["scope", "types", "expires", "name", "user", "account", "own", "max-priority"];

type Flags = GivenFlags<typeof tokenFlags>;

export class Token extends Command {
  static override summary = "Print or rotate the join token, or manage access tokens.";
  static override description = [
    "Without arguments, prints a join token for `blanket node --join`. It contains the cluster secret and this node's addresses, and it works until the secret is rotated. Anyone who has it can run commands on every node, so only an admin can get it, such as the node's user on its machine.",
    "`rotate` gives all live members a new cluster secret while they keep working, and prints a new join token. Older join tokens stop working. It names the members that were away; restart those with --join and the new token. If it is interrupted, run it again. See docs/security.md#rotate-the-cluster-secret.",
    "`create`, `ls` and `rm` manage access tokens. Clients on other machines pass an access token with --token or $BLANKET_TOKEN. See docs/security.md#access-tokens.",
    "An access token is valid on every node, and you can revoke it on any node. `rm` also revokes the tokens that came from its sign-in links. It lists the nodes that it could not reach; they accept the token until they reconnect. It also names the schedules and unfinished tasks that these tokens made or changed. They go on unless you pass --stop.",
  ].join("\n\n");
  static override usage = "token [rotate|create|ls|rm NAME…]";
  static override examples = [
    "blanket token > join.token",
    "blanket token | ssh otter blanket node --join -",
    "blanket token rotate > join.token",
    "blanket token create --scope submit --name ci --expires 30d",
    "blanket token create --scope submit --types echo_task --name greeter",
    "blanket token create --scope submit --user student --own --max-priority 0",
    "blanket token create --scope submit --account ada",
    "blanket token ls",
    "blanket token rm ci",
    "blanket token rm ci --stop",
  ];
  static override args = {
    action: wordArgument({
      multiple: true,
      description:
        "rotate, create, ls, or rm followed by token names or ids. Omit it to print the join token.",
    }),
  };
  static override flags = oclifFlags(tokenFlags);
  static override usualFlags = {
    "Access tokens": ["scope", "name", "expires", "types", "user", "account", "own"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Token);
    const [action, ...names] = args.action ?? [];
    if (action !== "create")
      refuseFlags(flags, createFlags, "applies only to `blanket token create`");
    if (action !== "rm") refuseFlags(flags, ["stop"], "applies only to `blanket token rm`");
    if (action !== "rm" && names.length > 0) throw misunderstood(names[0] ?? "");
    if (action === undefined) await showJoinToken(connect(flags), flags);
    else if (action === "rotate") await rotateSecret(connect(flags), flags);
    else if (action === "create") await createToken(flags);
    else if (action === "ls") await listTokens(connect(flags), flags);
    else if (action === "rm") await removeTokens(connect(flags), names, flags);
    else throw misunderstood(action);
  }
}

async function showJoinToken(client: Client, { json }: Flags): Promise<void> {
  const answer = await client.joinToken();
  await print(json === true ? asJson(answer) : `${answer.token}\n`);
}

async function rotateSecret(client: Client, { json }: Flags): Promise<void> {
  const rotation = await client.rotateSecret();
  await print(json === true ? asJson(rotation) : `${rotation.token}\n`);
  for (const sentence of rotationSentences(rotation)) say(sentence);
}

async function createToken(flags: Flags): Promise<void> {
  const { name, expires, user, account, own, "max-priority": limit } = flags;
  const maxPriority =
    limit === undefined
      ? undefined
      : readWholeNumber("--max-priority", limit, -1_000_000, 1_000_000);
  const scope = scopes.find((known) => known === flags.scope);
  if (scope === undefined) {
    const advice = `use one of ${scopes.join(", ")}`;
    if (flags.scope !== undefined) throw invalidFlag("--scope", flags.scope, advice);
    throw new BlanketError("COMMAND_INVALID", `--scope is required; ${advice}.`);
  }
  const types = flags.types?.split(",").map((type) => type.trim());
  const client = connect(flags);
  const made = await client.createAccessToken({
    scope,
    types,
    name,
    expires,
    user,
    account,
    own,
    maxPriority,
  });
  await print(flags.json === true ? asJson(made) : `${made.token}\n`);
  const restriction = types === undefined ? "" : `, restricted to ${types.join(", ")}`;
  say(
    `Created token ${made.name} with scope ${scope}${restriction}. It will not be shown again. Use it with --token or BLANKET_TOKEN.`,
  );
  if (made.untold.length > 0) say(untoldSentence(made));
  if (made.unconfined) say(`blanket: warning: ${unconfinedText(made.unconfined)}.`);
  if (scope === "submit" && (account ?? types) === undefined) await warnOfNoAccount(client);
  if (types !== undefined) await warnOfUnknownTypes(client, types);
}

/** Only a warning, because the type may be installed later. */
async function warnOfUnknownTypes(client: Client, types: readonly string[]): Promise<void> {
  const known = await client.taskTypes().catch(() => undefined);
  const unknown = types.filter((type) => known?.every(({ name }) => name !== type));
  if (unknown.length > 0) say(`blanket: warning: no node has the task type ${unknown.join(", ")}.`);
}

async function listTokens(client: Client, { json }: Flags): Promise<void> {
  const tokens = await client.accessTokens();
  if (json === true) await print(asJson(tokens));
  else if (tokens.length === 0) await print("no access tokens\n");
  else await print(renderTokens(tokens, { ...readScreen(process.env), now: Date.now() }));
}

async function removeTokens(
  client: Client,
  names: readonly string[],
  { json, stop = false }: Flags,
) {
  if (names.length === 0) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "missing the access token to remove; run `blanket token ls` to list them.",
    );
  }
  await forEachId(names, async (name) => {
    const removed = await client.removeAccessToken(name, stop);
    if (removed.untold.length > 0) say(untoldSentence(removed));
    for (const sentence of workSentences(removed, stop)) say(sentence);
    if (removed.unstopped.length > 0) process.exitCode = 1;
    if (json === true) return asJson(removed);
    const fromLinks = (removed.linkTokens ?? []).map(
      (each) => `${each} was revoked, because it came from a sign-in link of ${removed.name}\n`,
    );
    return [`${removed.name} was revoked\n`, ...fromLinks].join("");
  });
}

function misunderstood(word: string): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    `unexpected argument ${JSON.stringify(word.slice(0, 80))} for \`blanket token\`; use rotate, create, ls or rm, or no argument to print the join token.`,
  );
}

async function warnOfNoAccount(client: Client): Promise<void> {
  if ((await client.status()).isolation?.state !== "isolated") return;
  say(
    "blanket: warning: this token runs any command as task_user, and so can read secrets; for a person, create one with --account instead.",
  );
}
