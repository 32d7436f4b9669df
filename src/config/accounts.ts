import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";

import type { UnixUser } from "../core/access/local-access.ts";
import { orUndefined } from "../core/errors.ts";
import { limits } from "../core/limits.ts";

/** An entry of the system's user database. */
export interface Account extends UnixUser {
  readonly groupId: number;
  readonly home: string;
  readonly shell: string;
}

/** The exit code of getent(1) for a key that does not exist. */
const notFound = 2;
/** The same of id(1). */
const noSuchUser = 1;

/** Runs a system program, independent of the node's PATH. */
export async function systemOutput(program: string, args: readonly string[]): Promise<string> {
  const env = { PATH: "/usr/bin:/bin:/run/current-system/sw/bin" };
  const options = { env, cwd: "/", timeout: limits.accountLookupMsMax };
  return (await promisify(execFile)(program, args, options)).stdout.trim();
}

/** Uses getent(1), which also knows LDAP and other sources. `key` is a name or a number. */
async function entryOf(database: string, key: string): Promise<readonly string[] | undefined> {
  try {
    return (await systemOutput("getent", ["--", database, key])).split(":");
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === notFound) return undefined;
    throw error;
  }
}

/** getent(1) takes digits for a uid. id(1) first tries them as a name, like a student number. */
async function passwdKeyOf(user: string | number): Promise<string> {
  if (typeof user === "number" || !/^\d+$/.test(user)) return String(user);
  try {
    return await systemOutput("id", ["-u", "--", user]);
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === noSuchUser) return user;
    throw error;
  }
}

/** `user` is a name, or as a number a uid. @throws if the database cannot be queried */
export async function findAccount(user: string | number): Promise<Account | undefined> {
  const entry = await entryOf("passwd", await passwdKeyOf(user));
  if (entry === undefined) return undefined;
  const [name = "", , userId, groupId, , home = "", shell] = entry;
  const groupIds = (await systemOutput("id", ["-G", "--", name])).split(" ").map(Number);
  const ids = { userId: Number(userId), groupId: Number(groupId), groupIds };
  return { name, ...ids, home, shell: shell || "/bin/sh" };
}

/** @throws if the database cannot be queried */
export async function findGroupId(group: string): Promise<number | undefined> {
  const entry = await entryOf("group", group);
  return entry === undefined ? undefined : Number(entry[2]);
}

/** Whether the machine's own file has this id, as opposed to a directory service. */
export async function isInFile(database: "passwd" | "group", id: number): Promise<boolean> {
  const lines = (await readFile(`/etc/${database}`, "utf8")).split("\n");
  return lines.some((line) => line.split(":")[2] === String(id));
}

/** The lowest id that this machine gives to a person. */
export function readUserIdMin(): number {
  const text = orUndefined(() => readFileSync("/etc/login.defs", "utf8")) ?? "";
  return Number(/^\s*UID_MIN\s+([1-9]\d*)\s*$/m.exec(text)?.[1] ?? 1_000);
}
