import { createClient } from "../../client/client.ts";
import { configuredUrl } from "../../config/configured-url.ts";
import { formatDuration } from "../../core/duration.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { clientOptions } from "../connect/client-options.ts";
import { readConnection } from "../connect/connection.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { renderRows } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";

export class Whoami extends Command {
  static override summary = "Show which node you reach, and as whom.";
  static override description =
    "Prints your name and permissions, the node that answered, and the stored context if one is in use. It never prints the token.";
  static override examples = ["blanket whoami", "blanket whoami --context lab --json"];
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { flags } = await this.parse(Whoami);
    const settings = readConnection(flags, process.env, configuredUrl);
    const client = createClient(clientOptions(settings));
    const caller = await client.whoami();
    const [{ url, urls }, { context = null }] = [client, settings];
    if (flags.json) return print(asJson({ ...caller, url, urls, context }));
    const facts = {
      name: caller.name,
      task: caller.task,
      owner: caller.owner,
      account: caller.account,
      scope: caller.own ? `${caller.scope}, for this owner's work only` : caller.scope,
      "max priority": caller.maxPriority?.toString(),
      "max timeout": caller.timeoutMax ? formatDuration(caller.timeoutMax * 1_000) : undefined,
      types: caller.types?.join(", "),
      node: `${caller.node} at ${url}`,
      fallbacks: urls.filter((other) => other !== url).join(", "),
      context,
    };
    const rows = Object.entries(facts).flatMap(([key, text]) =>
      text ? [[key, harmless(text)]] : [],
    );
    await print(renderRows(rows, readScreen(process.env)));
  }
}
