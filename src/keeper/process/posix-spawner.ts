import { constants as fileConstants } from "node:fs";
import { constants } from "node:os";
import process from "node:process";

import type * as koffiModule from "koffi";

import { codeOf } from "../error-code.ts";
import { readProcess } from "./processes.ts";
import { createRusage, rusageBytes } from "./rusage.ts";
import type { ChildEnded, Command, HelperStarter, Spawner, SpawnResult } from "./spawner.ts";

export type Koffi = typeof koffiModule;
type Library = ReturnType<Koffi["load"]>;

/** glibc and musl need at most 336 bytes for either; both are opaque. */
const attributesBytes = 512;
const actionsBytes = 256;
const signalSetBytes = 128;

/** From spawn.h of Linux's C libraries. */
export const setGroup = 2;
const setDefaultSignals = 4;
const setSignalMask = 8;
const setSession = 0x80;

/** From sys/wait.h, and the layout of siginfo_t on 64-bit Linux: waitid(2). */
const anyChild = 0;
const onlyLook = 0x0100_0000;
const endedOnly = 4;
const withoutWaiting = 1;
const siginfoBytes = 128;
const codeOffset = 8;
const pidOffset = 16;
const statusOffset = 24;
const endedByItself = 1;

/** From the kernel's system call tables. */
const waitidNumbers: Partial<Record<string, number>> = { x64: 247, arm64: 95, riscv64: 95 };

/** From sys/prctl.h. */
export const setChildSubreaper = 36;

const signalNames = namesOf(constants.signals);
const errorNames = namesOf(constants.errno);

/**
 * Starts commands with the C library's `posix_spawn`. The child shares the keeper's memory until
 * its program runs, whereas `fork` would first copy the page tables of a whole Node process.
 * @throws whatever koffi throws if the C library lacks a function
 */
export function createPosixSpawner(koffi: Koffi): Spawner & { startHelper: HelperStarter } {
  const library = koffi.load(null);
  const spawn = library.func(
    "int posix_spawnp(void *pid, const char *file, void *actions, void *attributes, " +
      "const char **argv, const char **envp)",
  );
  const setPath = pathSetter(library);
  const groupLeader = leaderAttributes(library, setGroup);
  const sessionLeader = leaderAttributes(library, setSession);
  const actionsFor = fileActions(library);
  const prctl = library.func("int prctl(int option, ulong a, ulong b, ulong c, ulong d)");
  const session = readProcess(process.pid)?.session ?? 0;
  const pid = Buffer.alloc(4);

  function start(command: Command, files: ChildFiles): SpawnResult {
    const { argv, environment, directory, hasOwnSession } = command;
    // The child inherits the keeper's working directory, which is cheaper than changing its own.
    const code = codeOf(() => process.chdir(directory));
    if (code !== undefined) return { kind: "failed", code };
    const actions = actionsFor(files);
    // A session leader controls the first terminal that it opens.
    const attributes = hasOwnSession || typeof files[0] === "string" ? sessionLeader : groupLeader;
    setPath(environment["PATH"]);
    const variables: (string | null)[] = [];
    for (const name in environment) variables.push(`${name}=${environment[name]}`);
    variables.push(null);
    const failure: number = spawn(pid, argv[0], actions, attributes, [...argv, null], variables);
    process.chdir("/");
    if (failure !== 0) return { kind: "failed", code: errorName(failure) };
    const child = pid.readInt32LE(0);
    return { kind: "spawned", pid: child, session: attributes === groupLeader ? session : child };
  }

  return {
    kind: "posix_spawn",
    adoptsOrphans: prctl(setChildSubreaper, 1, 0, 0, 0) === 0,
    start: (command, output, done) => done(start(command, [command.input, ...output])),
    startHelper(argv, input, files) {
      const command = { argv, environment: {}, directory: "/" };
      const result = start(command, [input, undefined, undefined, ...files]);
      if (result.kind === "spawned") return result.pid;
      throw Object.assign(new Error(`Cannot start ${argv[0]}.`), { code: result.code });
    },
    listen(ended, turn) {
      process.on("SIGCHLD", createReaper(library, ended, turn));
    },
  };
}

/** `posix_spawnp` searches the caller's PATH, and each command has one of its own. */
export function pathSetter(library: Library): (path: string | undefined) => void {
  const set = library.func("int setenv(const char *name, const char *value, int overwrite)");
  const unset = library.func("int unsetenv(const char *name)");
  let present: string | undefined | null = null;
  return (path) => {
    if (path === present) return;
    present = path;
    if (path === undefined) unset("PATH");
    else set("PATH", path, 1);
  };
}

/** A new process group or session, without the signals that Node blocks or ignores. */
export function leaderAttributes(library: Library, flag: number): Buffer {
  const attributes = Buffer.alloc(attributesBytes);
  // Not `sigfillset`, which leaves out two of the C library's own: those would stay ignored.
  const all = Buffer.alloc(signalSetBytes, 0xff);
  const none = Buffer.alloc(signalSetBytes);
  library.func("int posix_spawnattr_init(void *attributes)")(attributes);
  library.func("int posix_spawnattr_setpgroup(void *attributes, int group)")(attributes, 0);
  library.func("int posix_spawnattr_setsigdefault(void *attributes, void *set)")(attributes, all);
  library.func("int posix_spawnattr_setsigmask(void *attributes, void *set)")(attributes, none);
  library.func("int posix_spawnattr_setflags(void *attributes, short flags)")(
    attributes,
    flag | setDefaultSignals | setSignalMask,
  );
  return attributes;
}

/** The descriptors or paths that become a child's 0, 1, 2 and so on. Undefined is `/dev/null`. */
type ChildFiles = readonly (number | string | undefined)[];

/** Each result is valid until the next call. */
export function fileActions(library: Library): (files: ChildFiles) => Buffer {
  const { O_RDONLY, O_WRONLY, O_RDWR } = fileConstants;
  const actions = Buffer.alloc(actionsBytes);
  const init = library.func("int posix_spawn_file_actions_init(void *actions)");
  const destroy = library.func("int posix_spawn_file_actions_destroy(void *actions)");
  const copy = library.func("int posix_spawn_file_actions_adddup2(void *actions, int fd, int to)");
  const open = library.func(
    "int posix_spawn_file_actions_addopen(void *actions, int fd, const char *path, int flags, uint mode)",
  );
  const close = library.func("int posix_spawn_file_actions_addclose(void *actions, int fd)");
  const closeFrom = closeFromOf(library);
  init(actions);
  return (files) => {
    destroy(actions);
    init(actions);
    // A source whose number is also a target is first copied out of the way.
    const highest = Math.max(files.length, ...files.filter((file) => typeof file === "number"));
    const spares: number[] = [];
    const sources = files.map((file) => {
      if (typeof file !== "number" || file >= files.length) return file;
      const spare = highest + spares.length + 1;
      spares.push(spare);
      copy(actions, file, spare);
      return spare;
    });
    for (const [to, file] of sources.entries()) {
      if (file === undefined) open(actions, to, "/dev/null", to === 0 ? O_RDONLY : O_WRONLY, 0);
      else if (typeof file === "string") open(actions, to, file, O_RDWR, 0);
      else copy(actions, file, to);
    }
    for (const spare of spares) close(actions, spare);
    closeFrom?.(actions, files.length);
    return actions;
  };
}

/**
 * `posix_spawn` returns before the kernel has closed the child's close-on-exec descriptors. Until
 * then the child holds every idle pipe, and the next start has to create a pair and its standby.
 * This action closes them earlier. It is in glibc from 2.34, and not in musl.
 */
function closeFromOf(library: Library): ((actions: Buffer, file: number) => void) | undefined {
  try {
    return library.func("int posix_spawn_file_actions_addclosefrom_np(void *actions, int from)");
  } catch {
    return undefined;
  }
}

/** Reports each ended child before reaping it, so that its pid cannot be reused yet. */
function createReaper(library: Library, ended: ChildEnded, turn: () => void): () => void {
  const rusage = Buffer.alloc(rusageBytes);
  const look = waitidOf(library, rusage);
  const readUsage = createRusage();
  const reap = library.func("int waitpid(int pid, void *status, int options)");
  const info = Buffer.alloc(siginfoBytes);
  const options = endedOnly | withoutWaiting | onlyLook;
  return () => {
    for (;;) {
      info.writeInt32LE(0, pidOffset);
      if (look(anyChild, 0, info, options) !== 0) break;
      const pid = info.readInt32LE(pidOffset);
      if (pid === 0) break;
      const status = info.readInt32LE(statusOffset);
      const isOwnDoing = info.readInt32LE(codeOffset) === endedByItself;
      const exit = isOwnDoing ? { exitCode: status } : { signal: signalName(status) };
      ended(pid, exit, readUsage(rusage));
      reap(pid, null, withoutWaiting);
    }
    turn();
  };
}

type Waitid = (type: number, id: number, info: Buffer, options: number) => number;

/** Only the raw system call returns the rusage of a child that is not reaped yet: waitid(2). */
function waitidOf(library: Library, rusage: Buffer): Waitid {
  const number = waitidNumbers[process.arch];
  if (number === undefined)
    return library.func("int waitid(int type, int id, void *info, int options)");
  const call = library.func(
    "long syscall(long number, long type, long id, void *info, long options, void *rusage)",
  );
  return (type, id, info, options) => call(number, type, id, info, options, rusage);
}

export function errorName(number: number): string {
  return errorNames.get(number) ?? `error ${number}`;
}

/** A real-time signal has no fixed name, and becomes `SIG35`, for example. */
export function signalName(number: number): string {
  return signalNames.get(number) ?? `SIG${number}`;
}

/** Maps numbers to names. If a number has two names, the first one wins. */
function namesOf(numbers: object): ReadonlyMap<number, string> {
  return new Map(
    Object.entries(numbers)
      .toReversed()
      .map(([name, number]) => [number as number, name]),
  );
}
