import type { TaskId } from "../../../src/core/ids.ts";
import type { RunEnd } from "../../../src/core/store/journal.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { HostClock } from "./host-clock.ts";
import { programOf } from "./program.ts";
import type { SimProcess } from "./sim-process.ts";

type StopCause = "stopped" | "timedout" | "lapsed";

/** A command that was started, and how it ended. */
export interface Command {
  readonly request: RunRequest;
  readonly pid: number;
  /** Wall clock. */
  readonly startedAt: number;
  end: RunEnd | undefined;
  stopCause: StopCause | undefined;
  /** Takes back the end that is to come. */
  spare: () => void;
  /** Virtual time of its start. */
  readonly since: number;
  /** 0 is none. */
  timeoutMs: number;
}

/** Sees every command that really starts and ends, whoever knows of it. */
export interface Witness {
  started(request: RunRequest): void;
  /** `end` is absent where the power went. */
  ended(request: RunRequest, end: RunEnd | undefined): void;
}

/** The processes that a keeper starts: they outlive it. */
export interface Commands {
  start(request: RunRequest): Command;
  /** TERM, and KILL after `graceMs`. */
  stop(command: Command, cause: StopCause, graceMs: number): void;
  /** Replaces the timeout, which still counts from the start. */
  retime(command: Command, timeoutMs: number): void;
  /** From now on each ends within a moment, as it would have; those that are left alone do not. */
  hurry(isLeft: (id: TaskId) => boolean): void;
  /** Ends all at once; nobody is told. */
  cutPower(): void;
  running(): readonly Command[];
}

export interface CommandsDeps {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly clock: HostClock;
  readonly witness: Witness;
  /** Their parent: nothing of them happens while the machine stands still. */
  readonly parent: () => SimProcess;
  readonly ended: (command: Command) => void;
}

const momentMs = 500;

export function createCommands(deps: CommandsDeps): Commands {
  const { timeline, chance, clock, witness, parent, ended } = deps;
  const running = new Set<Command>();
  let pids = 1_000;
  let isHurried = false;

  /** Replaces the end that was to come. */
  function endAfter(command: Command, delayMs: number, how: () => Partial<RunEnd>): void {
    const machine = parent();
    command.spare();
    command.spare = timeline.after(delayMs, () => machine.enter(() => end(command, how())));
  }

  function end(command: Command, how: Partial<RunEnd>): void {
    if (command.end !== undefined) return;
    command.end = { cause: command.stopCause ?? "exited", at: clock.now(), ...how };
    running.delete(command);
    witness.ended(command.request, command.end);
    ended(command);
  }

  function endBySelf(command: Command, delayMs: number): void {
    endAfter(command, delayMs, () => ({ exitCode: programOf(command.request).exitCode }));
  }

  function stop(command: Command, cause: StopCause, graceMs: number): void {
    const isLate = command.stopCause !== undefined && cause !== "lapsed";
    if (command.end !== undefined || isLate) return;
    command.stopCause ??= cause;
    const obeysMs = 1 + chance.float() * 20;
    const isKilled = programOf(command.request).isDeaf || obeysMs > graceMs;
    const signal = isKilled ? "SIGKILL" : "SIGTERM";
    endAfter(command, isKilled ? graceMs : obeysMs, () => ({ signal }));
  }

  function limitTime(command: Command): void {
    const { timeoutMs, since, request } = command;
    if (timeoutMs === 0) return;
    const machine = parent();
    timeline.after(Math.max(0, timeoutMs - (timeline.now() - since)), () =>
      machine.enter(() => {
        if (command.timeoutMs === timeoutMs) stop(command, "timedout", request.killGraceMs);
      }),
    );
  }

  return {
    running: () => [...running],
    start(request) {
      pids += 1;
      const command: Command = {
        request,
        pid: pids,
        startedAt: clock.now(),
        end: undefined,
        stopCause: undefined,
        spare() {},
        since: timeline.now(),
        timeoutMs: request.timeoutMs,
      };
      running.add(command);
      witness.started(request);
      const isBrief = isHurried && !("UNHURRIED" in request.environment);
      endBySelf(command, isBrief ? chance.float() * 20 : programOf(request).runMs);
      limitTime(command);
      return command;
    },
    stop,
    retime(command, timeoutMs) {
      if (command.timeoutMs === timeoutMs) return;
      command.timeoutMs = timeoutMs;
      limitTime(command);
    },
    hurry(isLeft) {
      isHurried = true;
      for (const command of running) {
        const isHurriedOn = command.stopCause === undefined && !isLeft(command.request.id);
        if (isHurriedOn) endBySelf(command, chance.float() * momentMs);
      }
    },
    cutPower() {
      for (const command of running) {
        command.spare();
        command.end = { cause: "lost", at: clock.now(), reason: "this machine was started anew" };
        witness.ended(command.request, undefined);
      }
      running.clear();
    },
  };
}
