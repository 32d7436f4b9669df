import { notYetExitCode } from "../../core/driver/control.ts";
import type { Run } from "../run.ts";
import { setLongTimeout } from "../timer.ts";
import type { Helpers } from "./helpers.ts";

/** Runs the commands in a run's `control`. */
export interface Controls {
  /** Calls `failed` if the work cannot be reached, for example because it has not started. */
  stop(run: Run, failed: () => void): void;
  /** Calls `done` when the teardown has succeeded or was given up, at once if there is none. */
  tearDown(run: Run, done: () => void): void;
}

/** A command is tried this often, because it may race with the start or the end of the work. */
const triesMax = 5;
const retryDelayMs = 200;
const notYetDelayMs = 2_000;
/** The time for all tries of a command. Removing a container with many files takes a while. */
const withinMsDefault = 60_000;

export function createControls(helpers: Helpers, withinMs = withinMsDefault): Controls {
  function persist(
    command: Parameters<Helpers["run"]>[0],
    isWanted: () => boolean,
    done: (failure: string | undefined) => void,
  ): void {
    const untilMs = performance.now() + withinMs;
    (function attempt(tries: number): void {
      if (!isWanted()) return;
      helpers.run(command, untilMs - performance.now(), (failure, exitCode) => {
        if (exitCode === notYetExitCode)
          return void setLongTimeout(notYetDelayMs, () => persist(command, isWanted, done));
        const isLast = tries === triesMax || performance.now() + retryDelayMs >= untilMs;
        if (failure === undefined || isLast) done(failure);
        else setLongTimeout(retryDelayMs, () => attempt(tries + 1));
      });
    })(1);
  }

  return {
    stop(run, failed) {
      if (run.control === undefined) return;
      const { stop: argv, environment } = run.control;
      const isWanted = (): boolean => run.exit === undefined && !run.isGone;
      persist({ argv, environment }, isWanted, (failure) => {
        if (failure !== undefined && isWanted()) failed();
      });
    },
    tearDown(run, done) {
      if (run.control === undefined) return done();
      const { subject, teardown: argv, environment } = run.control;
      const note = (failure: string | undefined): void => {
        run.teardownFailure =
          failure && `${subject} may still be running, because its teardown ${failure}`;
        done();
      };
      persist({ argv, environment }, () => true, note);
    },
  };
}
