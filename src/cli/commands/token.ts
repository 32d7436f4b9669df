import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { scopes } from "../../core/access/scope.ts";
import { BlanketError } from "../../core/errors.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTokens, untoldSentence } from "../present/tokens.ts";
import { readScreen } from "../terminal/screen.ts";
import { outliveReaders, print, say } from "../terminal/terminal.ts";

const tokenFlags = {
  scope: {
    kind: "text",
    value: "SCOPE",
    summary:
      "For create: read looks at everything; submit also submits and changes tasks, which runs commands; admin does everything.",
  },
  expires: {
    kind: "text",
    value: "TIME",
    summary: "For create: how long it is good, such as 30d.",
    fallback: "until it is removed",
  },
  name: {
    kind: "text",
    value: "NAME",
    summary: "For create: what its holder is called in tasks (submittedBy) and in the log.",
    fallback: "made from its id",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof tokenFlags>;

export class Token extends Command {
  static override summary =
    "Print the word that lets another machine join this cluster; or make, list and remove access tokens.";
  static override description = [
    "The join token is the only line on stdout. It holds the cluster's secret and the addresses of this node, and does not expire. Whoever has it can run commands on every node, so it is given only on the node's own machine, or for an access token of scope admin.",
    "Access tokens let callers from other machines in, with --token or $BLANKET_TOKEN (docs/security.md#access-tokens). All nodes of the cluster know them, and any of them takes one back for all. A node that can't be reached is named: it goes on taking the token until the others reach it.",
  ].join("\n\n");
  static override usage = "token [create|ls|rm NAME…]";
  static override examples = [
    "blanket token > join.token",
    "blanket token | ssh otter blanket node --join -",
    "blanket token create --scope submit --name ci --expires 30d",
    "blanket token ls",
    "blanket token rm ci",
  ];
  static override args = {
    action: wordArgument({
      multiple: true,
      description:
        "create, ls, or rm with names or ids of access tokens; absent: print the join token.",
    }),
  };
  static override flags = oclifFlags(tokenFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Token);
    const [action, ...names] = args.action ?? [];
    if (action !== "create") refuseCreateFlags(flags);
    if (action !== "rm" && names.length > 0) throw misunderstood(names[0] ?? "");
    if (action === undefined) await showJoinToken(connect(flags), flags);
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

async function createToken(flags: Flags): Promise<void> {
  const { name, expires } = flags;
  const scope = scopes.find((known) => known === flags.scope);
  if (scope === undefined) {
    const advice = `write --scope ${scopes.join(", --scope ")}`;
    if (flags.scope !== undefined) throw invalidFlag("--scope", flags.scope, advice);
    throw new BlanketError("COMMAND_INVALID", `say what the token is good for: ${advice}.`);
  }
  const made = await connect(flags).createAccessToken({ scope, name, expires });
  await print(flags.json === true ? asJson(made) : `${made.token}\n`);
  say(
    `${made.name} may ${scope}; its token is shown only now. Use it with --token or BLANKET_TOKEN.`,
  );
  if (made.untold.length > 0) say(untoldSentence(made));
}

async function listTokens(client: Client, { json }: Flags): Promise<void> {
  const tokens = await client.accessTokens();
  if (json === true) await print(asJson(tokens));
  else if (tokens.length === 0) await print("no access tokens\n");
  else await print(renderTokens(tokens, { ...readScreen(process.env), now: Date.now() }));
}

async function removeTokens(client: Client, names: readonly string[], { json }: Flags) {
  if (names.length === 0) {
    throw new BlanketError(
      "COMMAND_INVALID",
      "name the access token to remove; `blanket token ls` lists all.",
    );
  }
  outliveReaders();
  await forEachId(names, async (name) => {
    const removed = await client.removeAccessToken(name);
    if (removed.untold.length > 0) say(untoldSentence(removed));
    return json === true ? asJson(removed) : `${removed.name} is good no longer\n`;
  });
}

function refuseCreateFlags({ scope, expires, name }: Flags): void {
  if (scope === undefined && expires === undefined && name === undefined) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    "--scope, --expires and --name are for a new access token; write `blanket token create`.",
  );
}

function misunderstood(word: string): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    `\`blanket token\` does not take ${JSON.stringify(word.slice(0, 80))}; it takes create, ls or rm, or nothing for the join token.`,
  );
}
