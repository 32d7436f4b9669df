import { withoutCredentials } from "../../client/base-url.ts";
import {
  contextNamed,
  contextsPath,
  localContext,
  readContexts,
} from "../../client/connect/contexts.ts";
import { BlanketError } from "../../core/errors.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { changeContexts, warnIfOverridden } from "../connect/change-contexts.ts";
import { jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

export class Context extends Command {
  static override summary = "List, choose and remove stored clusters.";
  static override description =
    "`blanket login` stores a context. The context `local` is built in, and means the node on this machine. `rm` forgets a token, but does not revoke it. With --json, each action prints the resulting list. See docs/connecting.md.";
  static override usage = "context ls|use NAME|rm NAME";
  static override examples = [
    "blanket context ls",
    "blanket context use lab",
    "blanket context rm lab",
  ];
  static override args = {
    choice: wordArgument({ description: "ls, use or rm." }),
    context: wordArgument({ description: "The name of a context, for use and rm." }),
  };
  static override flags = oclifFlags(jsonFlag);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Context);
    const { choice = "ls", context: name } = args;
    const path = contextsPath(process.env);
    if (choice === "ls" && name === undefined) return list(path, flags.json);
    if (name === undefined || (choice !== "use" && choice !== "rm")) {
      throw new BlanketError(
        "COMMAND_INVALID",
        "use `blanket context ls`, `blanket context use NAME` or `blanket context rm NAME`.",
      );
    }
    await (choice === "use" ? use : remove)(path, name);
    if (flags.json) return list(path, true);
    await print(
      `${harmless(name)} ${choice === "use" ? "is the current context" : "was removed"}\n`,
    );
  }
}

function list(path: string | undefined, isJson: boolean): Promise<void> {
  const { current = localContext, contexts } = readContexts(path);
  const all: typeof contexts = { ...contexts, [localContext]: { urls: [] } };
  if (!Object.hasOwn(all, current))
    say(
      `blanket: warning: the current context "${harmless(current)}" does not exist; choose another.`,
    );
  const views = Object.entries(all).map(([name, { urls, token }]) => ({
    name,
    current: name === current,
    urls: urls.map((url) => (url.startsWith("ssh:") ? url : withoutCredentials(url))),
    hasToken: token !== undefined,
  }));
  if (isJson) return print(asJson(views));
  const rows = views.map((view) => [
    harmless(view.name),
    view.current ? "yes" : "-",
    view.hasToken ? "stored" : "-",
    harmless(view.urls.join(",")) || "the node on this machine",
  ]);
  return print(
    renderTable(["NAME", "CURRENT", "TOKEN", "ADDRESSES"], rows, readScreen(process.env)),
  );
}

async function use(path: string | undefined, name: string): Promise<void> {
  await changeContexts(path, (file) => {
    if (name === localContext) return { ...file, current: undefined };
    contextNamed(file, name);
    return { ...file, current: name };
  });
  warnIfOverridden();
}

async function remove(path: string | undefined, name: string): Promise<void> {
  if (name === localContext) {
    throw new BlanketError("COMMAND_INVALID", `the context ${name} is built in, and stays.`);
  }
  let wasCurrent = false;
  await changeContexts(path, (file) => {
    contextNamed(file, name);
    const { [name]: _removed, ...contexts } = file.contexts;
    wasCurrent = file.current === name;
    return { ...file, current: wasCurrent ? undefined : file.current, contexts };
  });
  if (wasCurrent) say("Commands now use the node on this machine.");
}
