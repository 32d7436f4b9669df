import { constants, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server, Socket } from "node:net";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { type KeeperHello, keeperProtocol } from "../contract/keeper/protocol.ts";
import { isLive } from "../contract/proc/stat.ts";
import { version } from "../core/version.ts";
import { createHelpers } from "./control/helpers.ts";
import { createIdleGc } from "./idle-gc.ts";
import type { Past } from "./journal-lines.ts";
import { openJournal, readJournal } from "./journal.ts";
import { createKeeper } from "./keeper.ts";
import { copyMasked } from "./output/standby-masker.ts";
import { closeInheritedFiles } from "./process/inherited-files.ts";
import { loadNative } from "./process/load-native.ts";
import { readProcess } from "./process/processes.ts";
import { createKeeperServer } from "./server.ts";
import { setLongTimeout } from "./timer.ts";

/**
 * The keeper's entry point: `main.ts [--connected] [--fork] [--temporary] [--directory NAME]
 * DATA-DIRECTORY`. With `--connected`, file descriptor 3 is a socket to the daemon that started it.
 * `--fork` disables koffi. `--directory` names the keeper's directory in the data directory
 * (`keeper`). `main.ts --standby` is the masking program of a standby, and no keeper.
 */

/** Exit code when another keeper is running for this data directory. */
const anotherLives = 75;
/** How long an idle keeper waits for a daemon before it exits. */
const lingerMs = 3_000;

const { values: flags, positionals } = parseArgs({
  options: {
    connected: { type: "boolean" },
    fork: { type: "boolean" },
    standby: { type: "boolean" },
    temporary: { type: "boolean" },
    directory: { type: "string", default: "keeper" },
  },
  allowPositionals: true,
});
// A batch system sends TERM to every process of a temporary node, whose tasks need their grace.
if (flags.temporary === true) process.on("SIGTERM", () => undefined);
if (flags.standby === true) copyMasked();
else await main(join(resolve(positionals[0] ?? "."), flags.directory));

async function main(directory: string): Promise<void> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  process.chdir("/");
  closeInheritedFiles();
  const { spawner, pipes, takeFile } = await loadNative(flags.fork ?? false, say);
  if (!takeFile(openSync(join(directory, "lock"), "a", 0o600))) process.exit(anotherLives);
  const kernelBootId = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  const past = readJournal(join(directory, "journal"));
  if (isWriterAlive(past, kernelBootId)) process.exit(anotherLives);
  if (past.damaged > 0) say(`Skipped ${past.damaged} unreadable journal lines.`);

  let cancelEnd: (() => void) | undefined;
  const endWhenIdle = (): void => {
    const isIdle = !keeper.isBusy() && !door.hasDaemon();
    if (isIdle) cancelEnd ??= setLongTimeout(lingerMs, () => end(directory));
    else {
      cancelEnd?.();
      cancelEnd = undefined;
    }
  };
  const scheduleGc = createIdleGc(() => keeper.isBusy());
  const door = createKeeperServer(helloOf(spawner.kind), {
    take: (line) => keeper.take(line),
    turn: () => keeper.turn(),
    changed() {
      keeper.dropQueued();
      endWhenIdle();
    },
    say,
  });
  const keeper = createKeeper(
    {
      spawner,
      pipes,
      helpers: createHelpers(spawner, join(directory, "output")),
      past,
      openJournal: (allLines) => openJournal(join(directory, "journal"), allLines),
      report: door.report,
      send() {
        door.send();
        endWhenIdle();
        scheduleGc();
      },
    },
    { pid: process.pid, startTicks: readProcess(process.pid)?.startTicks ?? 0, kernelBootId },
  );
  writeFileSync(join(directory, "pid"), `${process.pid}`, { mode: 0o600 });
  listen({ streams: createServer(keeper.serveStream), socket: door.server }, directory);
  if (flags.connected === true) door.welcome(new Socket({ fd: 3, readable: true, writable: true }));
  keeper.turn();
}

function helloOf(spawner: KeeperHello["spawner"]): KeeperHello {
  return {
    kind: "hello",
    protocol: keeperProtocol,
    version,
    pid: process.pid,
    spawner,
    leases: true,
    masks: true,
    users: true,
    limits: true,
    controls: true,
    queues: true,
    spares: true,
    people: true,
    streams: true,
  };
}

/** Compares boot id and start time too, because pids are reused. */
function isWriterAlive({ keeper }: Past, kernelBootId: string): boolean {
  if (keeper === undefined || keeper.kernelBootId !== kernelBootId) return false;
  const writer = readProcess(keeper.pid);
  return writer !== undefined && isLive(writer) && writer.startTicks === keeper.startTicks;
}

/**
 * A socket path is limited to 107 bytes and the data directory's path may be longer, so bind
 * through the open directory. Only the owner may connect.
 */
function listen(servers: Readonly<Record<string, Server>>, directory: string): void {
  const open = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  const mask = process.umask(0o177);
  for (const [name, server] of Object.entries(servers)) {
    rmSync(join(directory, name), { force: true });
    server.listen(`/proc/self/fd/${open}/${name}`);
  }
  process.umask(mask);
}

function end(directory: string): void {
  for (const name of ["streams", "socket", "pid"]) rmSync(join(directory, name), { force: true });
  process.exit(0);
}

/** Standard error is the file `keeper/log`. */
function say(text: string): void {
  process.stderr.write(`${new Date().toISOString()} ${text}\n`);
}
