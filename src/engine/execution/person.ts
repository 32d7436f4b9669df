// Runs each person's commands as that person. @see docs/security.md#accounts

import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import { isOwnContainer } from "../../core/driver/accounts.ts";
import type { TaskDriver } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { LocalAccount } from "../../ports/accounts.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";

/**
 * Undefined if the commands run as the task user.
 * @throws STREAM_REFUSED if this node cannot run them as their person
 */
export async function accountOf(
  { accounts }: Pick<EnginePorts, "accounts">,
  person: Person,
): Promise<LocalAccount | undefined> {
  const name = runsAs(person);
  if (name === undefined) return undefined;
  const account = await accounts?.find(name);
  if (account !== undefined) return account;
  const message = `the task's node has no listed account ${name}; ask an admin to check its setting accounts.`;
  throw new BlanketError("STREAM_REFUSED", message, { account: name });
}

/** The task's type may have changed since the submission. */
export function whyNotAs(
  name: string,
  task: Person & TaskDriver,
  { masked, input }: DriverRequest,
): string | undefined {
  if (input !== undefined && !isOwnContainer(task)) return `its driver cannot run it as ${name}.`;
  if (masked === undefined) return undefined;
  return `its task type now has secrets, which ${name} may not read; submit the task again.`;
}

/** The node's variables that the task inherits. The runner adds those that describe a person. */
export function inheritedBy({ baseEnvironment }: EngineOptions, person: Person): Environment {
  if (runsAs(person) === undefined) return baseEnvironment;
  const { HOME: _home, USER: _user, LOGNAME: _logname, SHELL: _shell, ...rest } = baseEnvironment;
  return rest;
}

/**
 * Whether an absolute path exists for the user that runs the task. Root would see into a
 * colleague's home, and on NFS not into the person's own.
 * @throws STORE_UNAVAILABLE if that is unknown
 */
export function existsFor(
  { accounts, files }: Pick<EnginePorts, "accounts" | "files">,
  person: Person,
  path: string,
): Promise<boolean> {
  return accounts ? accounts.seesAny(runsAs(person), [path]) : files.pathExists(path);
}

/** A directory that cannot be entered is of no more use than none. */
export function canEnter(
  ports: Pick<EnginePorts, "accounts" | "files">,
  person: Person,
  path: string,
): Promise<boolean> {
  return existsFor(ports, person, `${path}/.`).catch(() => false);
}

export interface DirectoryLook {
  readonly isAbsent?: true;
  readonly localId?: string;
}

/** It is absent if the person cannot enter it, and has an id only on this machine's disk. */
export async function lookAtDirectory(
  ports: Pick<EnginePorts, "accounts" | "files">,
  person: Person,
  path: string,
): Promise<DirectoryLook> {
  if (!(await canEnter(ports, person, path))) return { isAbsent: true };
  const localId = await ports.files.localDirectoryId(path);
  return localId === undefined ? {} : { localId };
}
