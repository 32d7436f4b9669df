import type { TaskCause } from "../causes.ts";
import { externalDriverName, keeperDriverName } from "../driver/names.ts";
import type { Charge } from "../hours/sheet.ts";
import type { TaskId } from "../ids.ts";
import { bootIdOf } from "../older-data/marked-boot-id.ts";
import type { Outcome } from "../register/value.ts";
import type { Reservation } from "../resources/ledger.ts";
import type { Usage } from "../resources/usage.ts";

/**
 * An entry in the owner's start journal, a write-ahead log of attempts (docs/protocol.md). It is
 * synced before the keeper starts the attempt, so a crash neither repeats nor loses a start.
 */
export type JournalEntry =
  | JournalStarting
  | { readonly kind: "void" }
  | { readonly kind: "exited"; readonly outcome: Outcome }
  | { readonly kind: "lost" };

/** The attempt may have started. Holds everything needed to report the start after a crash. */
export interface JournalStarting {
  readonly kind: "starting";
  /** If the boot has changed, the process is dead. Compare it with `isOfBoot`. */
  readonly kernelBootId: string;
  /** Unix milliseconds. */
  readonly startedAt: number;
  readonly worker: string;
  readonly typeDigest: string;
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  readonly typeEnvironment: Readonly<Record<string, string>>;
  /** Set if the task declares resources. */
  readonly reserved?: Reservation;
  /** Absent for the keeper and for external workers. */
  readonly driver?: string;
  readonly image?: string;
  /** Read it with `journaledCharge`. */
  readonly charge?: Charge;
  /**
   * Set if an external worker runs the attempt. No local process exists, and no keeper knows it.
   */
  readonly external?: ExternalTerms;
}

/** Identifies an attempt, in the journal and in memory. */
export function attemptKey(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}

/** The part of a journal entry, or of a worker, that says which driver runs the attempt. */
export interface DriverChoice {
  readonly driver?: string | undefined;
  readonly external?: ExternalTerms | undefined;
}

export function driverNameOf({ driver, external }: DriverChoice): string {
  return external === undefined ? (driver ?? keeperDriverName) : externalDriverName;
}

/** Journaled instead of a boot id for an attempt that no keeper knows. It can outlast a reboot. */
export const noBootId = "remote";

export function isOfBoot(entry: JournalStarting, kernelBootId: string): boolean {
  return bootIdOf(entry) === kernelBootId;
}

/** The lease terms of an attempt that runs on an external worker. */
export interface ExternalTerms {
  /** A worker that is silent for this long counts as gone, and its attempt is lost. */
  readonly silenceMsMax: number;
}

/** How a run ended, as the keeper observed it. */
export interface RunEnd {
  readonly cause:
    | "exited"
    | "timedout"
    | "stopped"
    | "unstartable"
    /** Killed because its lease expired; its node may be partitioned. */
    | "lapsed"
    | "lost";
  /** Unix milliseconds. */
  readonly at: number;
  readonly exitCode?: number;
  /** A signal name such as `SIGKILL` or `SIGSEGV`. */
  readonly signal?: string;
  readonly reason?: string;
  /** The limit that it reached. An older keeper or daemon drops this, but refuses a new `cause`. */
  readonly breach?: TaskCause;
  /** It was stopped, and the grace ran out. Files that it was writing may be incomplete. */
  readonly isKilled?: true;
  /** Output that could not be written to the logs; 0 if the amount is not known. */
  readonly unwrittenBytes?: number;
  /** Absent if the command never ran or could not be measured. */
  readonly usage?: Usage;
}

/** The runner's findings about an attempt whose journal entry is `starting`. */
export type RunFacts =
  /** Running under a keeper, or watched after its keeper died. Its end will be reported. */
  | { readonly kind: "running"; readonly pid: number; readonly startedAt: number }
  | {
      readonly kind: "ended";
      readonly pid: number;
      readonly startedAt: number;
      readonly end: RunEnd;
    }
  /** It never started, and now never will. */
  | { readonly kind: "voided" }
  /** It started and its process is gone, but its exit was not observed. */
  | { readonly kind: "vanished"; readonly pid: number; readonly startedAt: number };
