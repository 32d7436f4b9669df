// What systemd-logind does when a user logs out. @see logind.conf(5)

import { existsSync } from "node:fs";

import { systemOutput } from "./accounts.ts";

const manager = [
  "org.freedesktop.login1",
  "/org/freedesktop/login1",
  "org.freedesktop.login1.Manager",
];

export function hasSystemd(): boolean {
  return existsSync("/run/systemd/system");
}

export function lingers(user: string): boolean {
  return existsSync(`/var/lib/systemd/linger/${user}`);
}

/**
 * Asks the running logind, because its defaults differ between distributions, and it may not have
 * read its files yet. Undefined if it does not answer.
 */
export async function askLogind(
  setting: "RemoveIPC" | "KillUserProcesses",
): Promise<boolean | undefined> {
  if (!hasSystemd()) return undefined;
  return systemOutput("busctl", ["get-property", ...manager, setting]).then(
    (answer) => answer === "b true",
    () => undefined,
  );
}
