// Starts and stops an installation's node: through systemd, or else as a detached process.

import { spawn } from "node:child_process";
import { existsSync, openSync, readFileSync, statSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { join } from "node:path";

import { orUndefined } from "../../../core/errors.ts";
import { stateDirectory } from "../../service/unit-file.ts";
import { type Installation, run } from "./installation.ts";
import { daemonOf, stopDaemon } from "./processes.ts";

export interface Supervisor {
  /** Why the node is no service, and what would make it one. Undefined for systemd. */
  readonly whyDetached: string | undefined;
  /** Returns a function that tells whether the node has exited, and why. */
  start(): Promise<() => Promise<string | undefined>>;
  stop(): Promise<void>;
}

/** Finds out whether a service can outlive this login. If `mayEnable`, it asks for that. */
export async function whyNoService(
  { isSystem }: Installation,
  mayEnable: boolean,
): Promise<string | undefined> {
  if (!existsSync("/run/systemd/system")) return "the host has no systemd";
  if (isSystem) return undefined;
  const { username } = userInfo();
  const lingers = (): boolean => existsSync(`/var/lib/systemd/linger/${username}`);
  if (mayEnable && !lingers()) await succeeds("loginctl", "--no-ask-password", "enable-linger");
  if (!lingers())
    return `user services end at logout; run \`sudo loginctl enable-linger ${username}\` there, and then \`blanket add\` again`;
  // Without pam_systemd, a login does not get this variable.
  process.env["XDG_RUNTIME_DIR"] ||= `/run/user/${userInfo().uid}`;
  const answers = await succeeds("systemctl", "--user", "show-environment");
  return answers ? undefined : "`systemctl --user` does not work there";
}

function succeeds(program: string, ...words: readonly string[]): Promise<boolean> {
  return run(program, words).then(
    () => true,
    () => false,
  );
}

export function systemctl(
  { isSystem }: Installation,
  ...words: readonly string[]
): Promise<string> {
  return run("systemctl", [...(isSystem ? [] : ["--user"]), ...words]);
}

export async function installedSupervisor(site: Installation): Promise<Supervisor> {
  const unit = orUndefined(() => readFileSync(site.unitPath, "utf8"));
  return supervisorOf(site, isOwnUnit(unit) ? await whyNoService(site, false) : "it has no unit");
}

export function isOwnUnit(unit = ""): boolean {
  return unit.includes("/blanket/current/bin/blanket");
}

export function supervisorOf(site: Installation, whyDetached: string | undefined): Supervisor {
  return {
    whyDetached,
    start: () => (whyDetached === undefined ? startService(site) : startDetached(site)),
    async stop() {
      if (whyDetached === undefined) await systemctl(site, "stop", "blanket");
      // It may have been started detached, before the host could run a service.
      await stopDaemon(daemonOf(site));
    },
  };
}

async function startService(site: Installation): ReturnType<Supervisor["start"]> {
  const since = `--since=@${Math.floor(Date.now() / 1_000)}`;
  await systemctl(site, "reset-failed", "blanket").catch(() => undefined);
  await systemctl(site, "start", "blanket");
  return async () => {
    const state = await systemctl(site, "show", "--property=SubState", "blanket");
    if (state.trim() === "SubState=running") return undefined;
    const unit = site.isSystem ? "--unit=blanket" : "--user-unit=blanket";
    const log = await run("journalctl", [unit, since, "--output=cat", "--quiet"]).catch(() => "");
    return causeIn(log) ?? `see \`journalctl ${unit}\``;
  };
}

async function startDetached(site: Installation): ReturnType<Supervisor["start"]> {
  const { account, config, service, variables } = site;
  const path = join(config.dataDirectory, "node.log");
  const log = openSync(path, "a", 0o600);
  const from = statSync(path).size;
  const { HOME = homedir(), LANG } = account ? { HOME: account.home } : process.env;
  const { username } = account ? { username: service.account } : userInfo();
  // No cgroup has been delegated to it.
  const { BLANKET_CGROUP_DELEGATED: _delegated, ...own } = variables;
  const child = spawn(service.launcher, ["node"], {
    cwd: account ? stateDirectory : HOME,
    env: { HOME, LANG, USER: username, LOGNAME: username, ...own },
    stdio: ["ignore", log, log],
    detached: true,
    ...(account && { uid: account.userId, gid: account.groupId }),
  });
  let end: string | undefined;
  child.on("error", ({ message }) => (end = message));
  child.on("exit", (code, signal) => {
    const said = causeIn(readFileSync(path).subarray(from).toString());
    end = said ?? `it exited with ${signal ?? code}`;
  });
  child.unref();
  return async () => end;
}

/** Blanket's own error, or that of Node.js. */
function causeIn(log: string): string | undefined {
  return [...log.matchAll(/^(?:blanket: |(?=\w*Error\b))(.+)/gm)].at(-1)?.[1];
}
