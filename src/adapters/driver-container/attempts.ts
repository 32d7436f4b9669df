/** The files of each attempt, and the calls to a runtime that the keeper does not make. */

import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { totalmem } from "node:os";
import { join } from "node:path";

import { limitsFieldOf } from "../../contract/keeper/limit-fields.ts";
import { fieldsOf, textOf } from "../../contract/keeper/line-fields.ts";
import { isWithin } from "../../core/file-name.ts";
import { logName } from "../../core/log/live.ts";
import type { RunEnd } from "../../core/store/journal.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { RunRequest } from "../../ports/runner.ts";
import { call, messageBytesMax } from "./call.ts";
import * as lines from "./command-lines.ts";
import { reportPath } from "./entry-script.ts";
import { mountsOf } from "./mounts.ts";
import { readOptions } from "./options.ts";
import { outcomeOf, parseReport } from "./outcome.ts";
import { personRequest } from "./person.ts";
import { accountOf, imageOf, initialize, milliCpusMaxOf, passwdOf } from "./runtime-facts.ts";
import { containerName, type Host, reportFile, type Runtime } from "./runtime.ts";

/** The entry script writes about 4 KB. */
const reportBytesMax = 65_536;
/** The task user may pass through to its report, but not list or change anything. */
const passable = 0o711;

/** Returns the keeper's request. @throws an error whose message is the task's reason */
export async function prepare(host: Host, runtime: Runtime, request: DriverRequest) {
  const { account } = request;
  return account
    ? personRequest(host, runtime, request, account)
    : prepareFiles(host, runtime, request);
}

async function prepareFiles(host: Host, runtime: Runtime, request: DriverRequest) {
  const name = containerName(host, request.id, request.attempt);
  const directory = join(host.directory, name);
  const report = { source: reportFile(host, name), target: reportPath, isReadOnly: false };
  const given = readOptions(request.input?.options ?? {});
  const asked = await mountsOf(request, given.mounts, host.allowedMounts);
  await initialize(host, runtime);
  const account = await accountOf(host, runtime, given);
  const options = { ...given, image: await imageOf(host, runtime, given.image) };
  const passwd = { source: join(directory, "passwd"), target: "/etc/passwd", isReadOnly: true };
  // Apptainer adds the user by itself.
  const isKnown =
    given.user !== undefined || account.user.startsWith("0:") || runtime.name === "apptainer";
  const needsPasswd = !isKnown && !asked.some(({ target }) => isWithin(passwd.target, target));
  const container = {
    host,
    runtime,
    name,
    options,
    account,
    mounts: [...asked, report, ...(needsPasswd ? [passwd] : [])],
    clientDirectory: directory,
    milliCpusMax: await milliCpusMaxOf(host, runtime, request.limits?.milliCpus),
    // As on the host.
    shmBytesDefault: Math.floor(totalmem() / 2),
  };
  const build = runtime.name === "apptainer" ? lines.apptainerRequest : lines.engineRequest;
  const run: RunRequest = build(request, container);
  const limits = lines.engineLimits(request, container);
  await fs.mkdir(directory, { recursive: true });
  await Promise.all([
    letPass(host),
    fs.chmod(directory, passable),
    fs.appendFile(usedPath(host, runtime), ""),
    fs.writeFile(
      join(directory, "terms"),
      JSON.stringify({ directory: request.directory, limits }),
    ),
    // Appending keeps the report of an attempt that is launched again.
    fs.appendFile(report.source, "").then(() => fs.chmod(report.source, 0o666)),
    options.user === undefined ? undefined : openToAll(request.directory),
    needsPasswd
      ? fs.writeFile(passwd.source, passwdOf(account)).then(() => fs.chmod(passwd.source, 0o644))
      : undefined,
    runtime.name === "apptainer" ? makeScratch(host, directory) : undefined,
  ]);
  return run;
}

/** Returns the keeper's request for a command in the running container `name`. */
export async function enter(host: Host, runtime: Runtime, request: DriverRequest, name: string) {
  const account = await accountOf(host, runtime, readOptions(request.input?.options ?? {}));
  return lines.execRequest(request, { host, runtime, name, account });
}

/** With accounts, every user can pass through the data directory, and reports are open to all. */
async function letPass({ directory, taskUser }: Host): Promise<void> {
  if (taskUser === undefined) return fs.chmod(directory, 0o700);
  await fs.chown(directory, -1, taskUser.groupId);
  await fs.chmod(directory, passable & 0o770);
}

/** Another user must be able to write results. The data directory above it is private. */
async function openToAll(directory: string): Promise<void> {
  await fs.mkdir(directory, { recursive: true });
  await fs.chmod(directory, 0o777);
}

async function makeScratch({ taskUser }: Host, directory: string): Promise<void> {
  const scratch = join(directory, lines.scratchName);
  for (const path of [scratch, join(scratch, "home")]) {
    await fs.mkdir(path, { recursive: true, mode: 0o700 });
    if (taskUser !== undefined) await fs.chown(path, taskUser.userId, taskUser.groupId);
  }
}

/** The end of the attempt's command, given that of the runtime's client. */
export async function conclude(host: Host, runtime: Runtime, name: string, end: RunEnd) {
  const at = (file: string): string => join(host.directory, name, file);
  // A person's container has no files here, and ends like any command.
  if (runtime.name === "apptainer" && !(await exists(at("terms")))) return end;
  const [terms, text, hasOomFile] = await Promise.all([
    fs.readFile(at("terms"), "utf8").then(fieldsOf),
    tailOf(reportFile(host, name), reportBytesMax),
    exists(at("oom")),
  ]);
  const report = parseReport(text);
  const logTail = (stream: "stdout" | "stderr") =>
    tailOf(join(textOf(terms, "directory"), logName(stream)), messageBytesMax).catch(() => "");
  // On a terminal, the client's errors are in the stdout log.
  const tail = report.has("started") ? "" : (await logTail("stderr")) || (await logTail("stdout"));
  const message = tail.replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  const { limits = {} } = limitsFieldOf(terms);
  return outcomeOf(end, { runtime: runtime.name, report, limits, message, hasOomFile });
}

/** The entry script reports the exit before the container ends. The task can spoil the report. */
export function hasExited(host: Host, name: string): Promise<boolean> {
  return tailOf(reportFile(host, name), reportBytesMax).then(
    (text) => parseReport(text).has("exit"),
    () => false,
  );
}

/** A task may have put a link or a pipe in the file's place. */
async function tailOf(path: string, bytesMax: number): Promise<string> {
  const file = await fs.open(
    path,
    constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
  );
  try {
    const { size } = await file.stat();
    const bytes = Buffer.alloc(Math.min(size, bytesMax));
    const { bytesRead } = await file.read(bytes, 0, bytes.length, size - bytes.length);
    return bytes.toString("utf8", 0, bytesRead);
  } finally {
    await file.close();
  }
}

export function discard(host: Host, name: string): Promise<void> {
  return fs.rm(join(host.directory, name), { recursive: true, force: true });
}

/** Removes the files of attempts that the node no longer knows. */
export async function discardOthers(host: Host, isKnown: (name: string) => boolean) {
  for (const name of await fs.readdir(host.directory)) {
    if (name.startsWith("blanket-") && !isKnown(name)) await discard(host, name);
  }
}

/** Removes this node's containers that belong to no running attempt, and returns their names. */
export async function removeStrays(
  host: Host,
  runtime: Runtime,
  isRunning: (name: string) => boolean,
): Promise<readonly string[]> {
  if (runtime.name === "apptainer" || !(await exists(usedPath(host, runtime)))) return [];
  await initialize(host, runtime);
  const filter = `--filter=label=${lines.nodeLabel}=${host.nodeId}`;
  const listed = await call(host, [runtime.program, "ps", "--all", filter, "--format={{.Names}}"]);
  const strays = listed
    .split("\n")
    .filter((name) => name.startsWith("blanket-") && !isRunning(name));
  for (const name of strays) await call(host, lines.controlOf(host, runtime, name).teardown);
  return strays;
}

/** Marks a runtime as used, so that the others are never called. */
function usedPath(host: Host, runtime: Runtime): string {
  return join(host.directory, `${runtime.name}.used`);
}

function exists(path: string): Promise<boolean> {
  return fs.access(path).then(
    () => true,
    () => false,
  );
}
