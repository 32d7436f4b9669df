import type { RunControl } from "../../core/driver/control.ts";
import {
  type Enforcement,
  type EnforcementMode,
  enforcementModes,
  type RunLimits,
} from "../../core/resources/enforcement.ts";
import type { LiveUsage } from "../../core/resources/usage.ts";
import type { RunEnd, RunFacts } from "../../core/store/journal.ts";
import type { RunIo } from "../../core/stream/request.ts";
import type { RunUser } from "./as-user.ts";
import { argvOf, controlFieldOf, environmentOf, ioFieldOf, isText } from "./control-fields.ts";
import { enforcementOf, limitsFieldOf } from "./limit-fields.ts";
import {
  countOf,
  endOf,
  type Fields,
  fieldsOf,
  LineFault,
  objectOf,
  type RunName,
  runNameOf,
  textOf,
  usageOf,
} from "./line-fields.ts";

/**
 * The version of the protocol between daemon and keeper: JSON Lines over a Unix socket. A keeper
 * outlives a daemon upgrade, so the two may be different releases; they are compatible if this
 * number is equal. Unknown kinds and fields are ignored.
 */
export const keeperProtocol = 1;

/** Messages from the daemon. The keeper treats a connection as its daemon only after `hello`. */
export type DaemonLine =
  | DaemonHello
  | StartLine
  | (RunName & { readonly kind: "stop"; readonly graceMs: number })
  /** Extends the run's lease; see {@link extendedLease}. */
  | (RunName & { readonly kind: "extend"; readonly untilMs: number })
  /** Replaces the timeout, which counts from the start. Requires `streams` in the hello. */
  | (RunName & { readonly kind: "retime"; readonly timeoutMs: number })
  /** Queries an attempt. If the keeper does not know it, the keeper will never start it. */
  | (RunName & { readonly kind: "inquire" })
  /** Asks for the live usage. Requires `limits` in the hello. */
  | (RunName & { readonly kind: "measure" })
  /** The daemon has stored the outcome, so the keeper may forget the run. */
  | (RunName & { readonly kind: "acknowledge" })
  /** Voids every start that still waits because of `maxRunning`. */
  | { readonly kind: "withdraw" }
  /** Recovery is complete: the keeper may forget every ended run that is not in `open`. */
  | { readonly kind: "recovered"; readonly open: readonly RunName[] };

export interface DaemonHello {
  readonly kind: "hello";
  readonly protocol: number;
  readonly version: string;
  /** Without it, a keeper of 0.5.0 or earlier moves the logs into the attempts' directories. */
  readonly liveLogs?: true;
  /** The node's setting. A keeper that knows it responds with `enforcement`. */
  readonly enforcement?: EnforcementMode;
}

/** Starts an attempt. Idempotent: a repeat returns the attempt's known state. */
export interface StartLine extends RunName {
  readonly kind: "start";
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Names of variables whose values must not reach the logs. Requires `masks` in the hello. */
  readonly masked?: readonly string[];
  /** More values to mask, if the keeper has pipes. A keeper of 0.5.0 ignores them. */
  readonly hidden?: readonly string[];
  /** Absent for the keeper's own user. Requires `users` in the hello. */
  readonly user?: RunUser;
  /** A directory that a command of root should not change. A keeper of 0.5.0 ignores it. */
  readonly readOnly?: string;
  /** Requires `limits` in the hello. */
  readonly limits?: RunLimits;
  /** Requires `controls` in the hello. */
  readonly control?: RunControl;
  /** Requires `spares` in the hello. */
  readonly sparesDescendants?: true;
  /** Requires `streams` in the hello. */
  readonly io?: RunIo;
  /** The start waits until fewer commands run. Requires `queues` in the hello. */
  readonly maxRunning?: number;
  /** An absolute path. */
  readonly directory: string;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  /**
   * The lease deadline, in milliseconds since boot including suspend (CLOCK_BOOTTIME), a clock that
   * all processes of a machine share. Absent if the run has no lease.
   */
  readonly leaseUntilMs?: number;
}

/** Messages from the keeper. It sends `hello` first, unprompted. */
export type KeeperLine =
  | KeeperHello
  | (RunName & { readonly kind: "started"; readonly pid: number; readonly at: number })
  | (RunName & { readonly kind: "ended"; readonly end: RunEnd })
  | (RunName & { readonly kind: "voided"; readonly reason: string })
  /** The response to `inquire`. */
  | (RunName & { readonly kind: "facts"; readonly facts: RunFacts })
  | KeeperNotice
  /** The last message: another daemon has connected and receives all further messages. */
  | { readonly kind: "replaced" };

/** Messages that do not change the state of a run. */
export type KeeperNotice =
  /** The response to `measure`. It has no `usage` if the attempt is not running. */
  | (RunName & { readonly kind: "usage"; readonly usage?: LiveUsage })
  /** Sent after the daemon's hello, and after each change. */
  | { readonly kind: "enforcement"; readonly enforcement: Enforcement };

export interface KeeperHello {
  readonly kind: "hello";
  readonly protocol: number;
  readonly version: string;
  readonly pid: number;
  readonly spawner: "posix_spawn" | "fork";
  /** Whether the keeper enforces leases. Early keepers did not, and omit this field. */
  readonly leases: boolean;
  /** Whether the keeper knows `masked`. An earlier keeper would ignore it. */
  readonly masks: boolean;
  /** Whether the keeper knows `user`. An earlier keeper would run the command as root. */
  readonly users: boolean;
  /** Whether the keeper knows `limits` and `measure`. An earlier keeper would ignore them. */
  readonly limits: boolean;
  /** Whether the keeper knows `control`. An earlier keeper would leave the work running. */
  readonly controls: boolean;
  /** Whether the keeper knows `maxRunning` and `withdraw`. An earlier one would start at once. */
  readonly queues: boolean;
  /** Whether the keeper knows `sparesDescendants`. An earlier one would kill them. */
  readonly spares: boolean;
  /** Whether the keeper knows `isPerson`. An earlier one would let users share pipes. */
  readonly people?: true;
  /** Whether the keeper knows `io` and `retime`, and listens on its socket for streams. */
  readonly streams: boolean;
}

/** The first frame on the keeper's socket `streams`, as JSON in a data frame. */
export interface StreamLine extends RunName {
  /** To attach to the run: the offset at which to continue its terminal's output. */
  readonly offset?: number | undefined;
  /** To start a run of `exec` instead. It gets the variables of the named run, if that is live. */
  readonly start?: StartLine;
  /** The run that `start` must not outlive. An earlier keeper ignores it. */
  readonly endsWith?: RunName;
}

/** @throws LineFault */
export function parseStreamLine(line: string): StreamLine {
  const fields = fieldsOf(line);
  return {
    ...runNameOf(fields),
    ...(fields["offset"] !== undefined && { offset: countOf(fields, "offset") }),
    ...(fields["start"] !== undefined && { start: startOf(objectOf(fields["start"], "start")) }),
    ...(fields["endsWith"] !== undefined && {
      endsWith: runNameOf(objectOf(fields["endsWith"], "endsWith")),
    }),
  };
}

/** The new lease deadline. It never moves earlier, except that 0 ends the lease permanently. */
export function extendedLease(leaseUntilMs: number | undefined, untilMs: number): number {
  return untilMs === 0 || leaseUntilMs === 0 ? 0 : Math.max(leaseUntilMs ?? 0, untilMs);
}

/** An unknown or malformed line. Both are counted and otherwise ignored. */
export type IgnoredLine =
  | { readonly kind: "unknown"; readonly name: string }
  | { readonly kind: "malformed"; readonly reason: string };

export function encodeLine(line: DaemonLine | KeeperLine): string {
  return `${JSON.stringify(line)}\n`;
}

export function parseDaemonLine(line: string): DaemonLine | IgnoredLine {
  return parsed(line, (kind, fields) => {
    switch (kind) {
      case "hello":
        return {
          kind,
          protocol: countOf(fields, "protocol"),
          version: textOf(fields, "version"),
          ...modeOf(fields),
        };
      case "start":
        return startOf(fields);
      case "stop":
        return { kind, ...runNameOf(fields), graceMs: countOf(fields, "graceMs") };
      case "extend":
        return { kind, ...runNameOf(fields), untilMs: countOf(fields, "untilMs") };
      case "retime":
        return { kind, ...runNameOf(fields), timeoutMs: countOf(fields, "timeoutMs") };
      case "inquire":
      case "measure":
      case "acknowledge":
        return { kind, ...runNameOf(fields) };
      case "withdraw":
        return { kind };
      case "recovered":
        return { kind, open: runNamesOf(fields) };
    }
    return undefined;
  });
}

export function parseKeeperLine(line: string): KeeperLine | IgnoredLine {
  return parsed(line, (kind, fields) => {
    switch (kind) {
      case "hello":
        return {
          kind,
          protocol: countOf(fields, "protocol"),
          version: textOf(fields, "version"),
          pid: countOf(fields, "pid"),
          spawner: textOf(fields, "spawner") === "fork" ? "fork" : "posix_spawn",
          leases: fields["leases"] === true,
          masks: fields["masks"] === true,
          users: fields["users"] === true,
          limits: fields["limits"] === true,
          controls: fields["controls"] === true,
          queues: fields["queues"] === true,
          spares: fields["spares"] === true,
          ...(fields["people"] === true && { people: true }),
          streams: fields["streams"] === true,
        };
      case "started":
        return {
          kind,
          ...runNameOf(fields),
          pid: countOf(fields, "pid"),
          at: countOf(fields, "at"),
        };
      case "ended":
        return { kind, ...runNameOf(fields), end: endOf(fields, "end") };
      case "voided":
        return { kind, ...runNameOf(fields), reason: textOf(fields, "reason") };
      case "facts":
        return { kind, ...runNameOf(fields), facts: factsOf(objectOf(fields["facts"], "facts")) };
      case "usage":
        return { kind, ...runNameOf(fields), ...liveUsageOf(fields) };
      case "enforcement":
        return { kind, enforcement: enforcementOf(objectOf(fields[kind], kind)) };
      case "replaced":
        return { kind };
    }
    return undefined;
  });
}

function parsed<T extends { readonly kind: string }>(
  line: string,
  read: (kind: string, fields: Fields) => T | undefined,
): T | IgnoredLine {
  try {
    const fields = fieldsOf(line);
    const name = textOf(fields, "kind");
    return read(name, fields) ?? { kind: "unknown", name };
  } catch (error) {
    if (error instanceof LineFault) return { kind: "malformed", reason: error.message };
    throw error;
  }
}

function optionalTexts(fields: Fields, name: string): readonly string[] | undefined {
  const texts = fields[name];
  if (texts === undefined || (Array.isArray(texts) && texts.every(isText))) return texts;
  throw new LineFault(`${name} is not an array of strings`);
}

function startOf(fields: Fields): StartLine {
  const argv = argvOf(fields, "argv");
  const masked = optionalTexts(fields, "masked");
  const hidden = optionalTexts(fields, "hidden");
  const environment = environmentOf(fields);
  return {
    kind: "start",
    ...runNameOf(fields),
    argv,
    environment,
    ...(masked === undefined ? {} : { masked }),
    ...(hidden === undefined ? {} : { hidden }),
    ...(fields["user"] === undefined ? {} : { user: userOf(objectOf(fields["user"], "user")) }),
    ...(fields["readOnly"] === undefined ? {} : { readOnly: textOf(fields, "readOnly") }),
    ...limitsFieldOf(fields),
    ...controlFieldOf(fields),
    ...ioFieldOf(fields),
    ...(fields["sparesDescendants"] === true && { sparesDescendants: true }),
    ...(fields["maxRunning"] === undefined ? {} : { maxRunning: countOf(fields, "maxRunning") }),
    directory: textOf(fields, "directory"),
    timeoutMs: countOf(fields, "timeoutMs"),
    killGraceMs: countOf(fields, "killGraceMs"),
    ...(fields["leaseUntilMs"] === undefined
      ? {}
      : { leaseUntilMs: countOf(fields, "leaseUntilMs") }),
  };
}

function modeOf(fields: Fields): Pick<DaemonHello, "enforcement"> {
  const enforcement = enforcementModes.find((mode) => mode === fields["enforcement"]);
  return enforcement === undefined ? {} : { enforcement };
}

function liveUsageOf(line: Fields): { readonly usage?: LiveUsage } {
  if (line["usage"] === undefined) return {};
  const fields = objectOf(line["usage"], "usage");
  return { usage: { ...usageOf(fields), memoryBytes: countOf(fields, "memoryBytes") } };
}

function userOf(fields: Fields): RunUser {
  const { groupIds } = fields;
  if (!Array.isArray(groupIds)) throw new LineFault("groupIds is not an array");
  return {
    userId: countOf(fields, "userId"),
    groupId: countOf(fields, "groupId"),
    groupIds: groupIds.map((groupId) => countOf({ groupId }, "groupId")),
    umask: countOf(fields, "umask"),
    ...(fields["isPerson"] === true && { isPerson: true }),
  };
}

function runNamesOf({ open }: Fields): readonly RunName[] {
  if (!Array.isArray(open)) throw new LineFault("open is not an array");
  return open.map((name) => runNameOf(objectOf(name, "an entry of open")));
}

function factsOf(fields: Fields): RunFacts {
  const kind = textOf(fields, "kind");
  if (kind === "voided") return { kind };
  const seen = { pid: countOf(fields, "pid"), startedAt: countOf(fields, "startedAt") };
  switch (kind) {
    case "running":
    case "vanished":
      return { kind, ...seen };
    case "ended":
      return { kind, ...seen, end: endOf(fields, "end") };
  }
  throw new LineFault("facts has an unknown kind");
}
