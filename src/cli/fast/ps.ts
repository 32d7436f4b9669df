import type { Settings } from "../../client/connect/settings.ts";
import { taskListPath } from "../../client/task-query.ts";
import { commandPlaces, directoriesOf } from "../../config/places.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { readConnection } from "../connect/connection.ts";
import { psFlags } from "../flags/flag-table.ts";
import { ps, readPsOptions, type PsSource } from "../ps/ps.ts";
import { readScreen } from "../terminal/screen.ts";
import { callNode } from "./ask-node.ts";
import { parseFlags } from "./parse-flags.ts";

/**
 * Runs `blanket ps` without loading oclif, TypeBox or `node:http`, because scripts call it in loops
 * and loading those modules dominates its run time. Returns undefined for anything unusual. The
 * normal command then repeats the request and reports any error, so it must work on its own.
 */
export async function fastPs(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string | undefined> {
  const given = parseFlags(psFlags, argv);
  if (given === undefined || given.watch === true || given.group !== undefined) return undefined;
  const configured = () => (mayBeConfigured(environment) ? leaveToFullCommand() : undefined);
  try {
    const options = readPsOptions(given, leaveToFullCommand);
    const source = sourceOf(readConnection(given, environment, configured), environment);
    if (source === undefined) return undefined;
    const screen = { ...readScreen(environment), now: Date.now() };
    let text = "";
    for await (const part of ps(source, options, screen)) text += part;
    return text;
  } catch {
    return undefined;
  }
}

function leaveToFullCommand(): never {
  throw new Error("not supported by the fast path");
}

function mayBeConfigured(environment: Readonly<Record<string, string | undefined>>): boolean {
  if (environment["BLANKET_HTTP"]) return true;
  if (environment["BLANKET_CONFIG"]) return environment["BLANKET_CONFIG"] !== "/dev/null";
  const { existsSync } = process.getBuiltinModule("node:fs");
  return directoriesOf(environment, commandPlaces(environment)).some(
    (place) => existsSync(`${place}/blanket.toml`) || existsSync(`${place}/blanket.json`),
  );
}

function sourceOf(
  connection: Settings,
  environment: Readonly<Record<string, string | undefined>>,
): PsSource | undefined {
  const get = callNode(connection, environment);
  if (get === undefined) return undefined;
  return {
    tasks(query) {
      // Only the full command can print a list of several pages without holding all of it.
      if (query.reverseSort !== true || query.cursor !== undefined) leaveToFullCommand();
      return get(taskListPath(query)) as Promise<readonly TaskView[]>;
    },
    nodes: () => get("/node/") as Promise<readonly NodeView[]>,
  };
}
