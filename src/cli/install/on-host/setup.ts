// `blanket service setup`: reads one request on stdin, and carries out all of it or nothing.

import { homedir } from "node:os";

import { readRecord } from "../../../config/installed.ts";
import { readStdin } from "../../terminal/terminal.ts";
import { marker, type Outcome, type Request, type Visit } from "../request.ts";
import { add } from "./add.ts";
import { type Changes, createChanges } from "./changes.ts";
import { readInstallation } from "./installation.ts";
import { uninstall } from "./uninstall.ts";
import { upgrade } from "./upgrade.ts";

export async function setUp(): Promise<void> {
  const request = JSON.parse(await readStdin()) as Request & Visit;
  // If the connection breaks, the work still ends one way or the other.
  for (const signal of ["SIGHUP", "SIGINT"] as const) process.on(signal, () => undefined);
  // The service does not have the variables of this login.
  for (const name of Object.keys(process.env).filter((each) => each.startsWith("BLANKET_")))
    Reflect.deleteProperty(process.env, name);
  process.chdir(request.isSystem ? "/" : homedir());
  const changes = createChanges();
  try {
    tell("done", JSON.stringify(await carryOut(request, changes)));
  } catch (error) {
    const left = (await changes.undo()).map((problem) => ` Going back failed too: ${problem}`);
    tell("failed", `${(error as Error).message}${left.join("")}`);
    process.exitCode = 1;
  }
}

async function carryOut(request: Request & Visit, changes: Changes): Promise<Outcome> {
  if (request.action === "add") return add(request, changes, note);
  const site = await readInstallation(request, readRecord(request.prefix) ?? {});
  if (request.action === "upgrade") return upgrade(site, request, changes, note);
  return uninstall(site, request.isPurged, note);
}

function note(text: string): void {
  tell("note", text);
}

function tell(kind: string, text: string): void {
  process.stdout.write(`${marker} ${kind} ${text.replaceAll(/\s*\n\s*/g, " ")}\n`);
}
