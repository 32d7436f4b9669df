import { closeSync } from "node:fs";

import { explain, type LaunchFailure } from "../launch.ts";
import {
  errorName,
  fileActions,
  type Koffi,
  leaderAttributes,
  pathSetter,
  setChildSubreaper,
  setGroup,
  signalName,
} from "../process/posix-spawner.ts";
import type { ChildExit, Command } from "../process/spawner.ts";

export interface Child {
  readonly pid: number;
  exit?: ChildExit;
  /** All processes that it left behind have ended too. */
  isGone?: true;
}

/**
 * Starts one command at a time, and waits for it in the kernel. The keeper's spawner, with its
 * signals and timers, would cost as much as a short command does.
 */
export interface Children {
  /** The command's `environment` is added to the shared one. */
  start(command: Command): Child | LaunchFailure;
  /** Blocks until the child ends or writes, a signal arrives, or `ms` have passed. */
  wait(child: Child, ms: number): void;
}

/** From sys/syscall.h, poll.h, sys/wait.h and fcntl.h. */
const pidfdOpen = 434;
const readable = 1;
const withoutWaiting = 1;
const setFlags = 4;

/** Leftovers are polled, and before Linux 5.3 so is the command. */
const lookMs = 2;

type Pipe = readonly [readEnd: number, writeEnd: number];

export function createChildren(
  koffi: Koffi,
  shared: Command["environment"],
  [out, err]: readonly [Pipe, Pipe],
): Children {
  const library = koffi.load(null);
  const spawn = library.func(
    "int posix_spawnp(void *pid, const char *file, void *actions, void *attributes, const char **argv, const char **envp)",
  );
  const syscall = library.func("long syscall(long number, long pid, long flags)");
  const poll = library.func("int poll(void *files, ulong count, int timeoutMs)");
  const reap = library.func("int waitpid(int pid, void *status, int options)");
  const fcntl = library.func("int fcntl(int fd, int command, int argument)");
  const prctl = library.func("int prctl(int option, ulong a, ulong b, ulong c, ulong d)");
  prctl(setChildSubreaper, 1, 0, 0, 0);
  const setPath = pathSetter(library);
  const attributes = leaderAttributes(library, setGroup);
  const actions = fileActions(library)([undefined, out[1], err[1]]);
  const variablesWith = createVariables(shared);
  const number = Buffer.alloc(4);
  /** Three of struct pollfd. */
  const files = Int32Array.of(-1, readable, out[0], readable, err[0], readable);
  let pidFile = -1;
  return {
    start({ argv, environment, directory }) {
      process.chdir(directory);
      setPath(environment["PATH"] ?? shared["PATH"]);
      // The last command may have made its output non-blocking.
      fcntl(out[1], setFlags, 0);
      fcntl(err[1], setFlags, 0);
      const variables = variablesWith(environment);
      const failure: number = spawn(
        number,
        argv[0],
        actions,
        attributes,
        [...argv, null],
        variables,
      );
      if (failure !== 0) {
        const command = { argv, environment: { ...shared, ...environment }, directory };
        return explain(command, errorName(failure));
      }
      const pid = number.readInt32LE();
      if (pidFile >= 0) closeSync(pidFile);
      pidFile = syscall(pidfdOpen, pid, 0);
      return { pid };
    },
    wait(child, ms) {
      files[0] = child.exit ? -1 : pidFile;
      poll(files, 3, files[0] < 0 ? lookMs : ms);
      let pid: number;
      while ((pid = reap(-1, number, withoutWaiting)) > 0)
        if (pid === child.pid) child.exit ??= exitOf(number.readInt32LE());
      if (pid < 0) child.isGone = true;
    },
  };
}

function exitOf(status: number): ChildExit {
  const signal = status & 0x7f;
  return signal === 0 ? { exitCode: (status >> 8) & 0xff } : { signal: signalName(signal) };
}

/** Builds `envp`. The shared part is built again only if a command sets other names. */
function createVariables(shared: Command["environment"]) {
  let last = { names: "", others: [] as (string | null)[] };
  return (own: Command["environment"]): readonly (string | null)[] => {
    const names = Object.keys(own);
    if (names.join() !== last.names) {
      const others = Object.entries(shared).filter(([name]) => !Object.hasOwn(own, name));
      last = { names: names.join(), others: others.map((pair) => pair.join("=")) };
    }
    return last.others.concat(
      names.map((name) => `${name}=${own[name]}`),
      null,
    );
  };
}
