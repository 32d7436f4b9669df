// Starts and stops an installation's node: through systemd, or else as a detached process.

import { spawn } from "node:child_process";
import { openSync, readFileSync, rmSync, statSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { join } from "node:path";

import { hasSystemd, lingers } from "../../../config/logind.ts";
import { orUndefined } from "../../../core/errors.ts";
import { refreshUnit } from "../../service/refresh-unit.ts";
import { renderUnit, stateDirectory } from "../../service/unit-file.ts";
import type { Note } from "../request.ts";
import type { Changes } from "./changes.ts";
import { type Installation, isOwnUnit, run } from "./installation.ts";
import { daemonOf, stopDaemon } from "./processes.ts";

/** Undefined while the node that was started still runs. */
export type WhyExited = () => Promise<string | undefined>;

export interface Supervisor {
  /** Why the node is no service, and what would make it one. Undefined for systemd. */
  readonly whyDetached: string | undefined;
  start(): Promise<WhyExited>;
  stop(): Promise<void>;
}

/** Finds out whether a service can outlive this login. */
export async function whyNoService({ isSystem }: Installation): Promise<string | undefined> {
  if (!hasSystemd()) return "the host has no systemd";
  if (isSystem) return undefined;
  const { username } = userInfo();
  if (!lingers(username))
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
  const isService = isOwnUnit(site.unitText);
  return supervisorOf(site, isService ? await whyNoService(site) : "it has no unit");
}

/** Writes the unit, or brings it up to date. */
export async function writeUnit(site: Installation, changes: Changes, note: Note): Promise<void> {
  const { unitPath, unitText = "" } = site;
  // A unit keeps its own values of these, but a node with accounts must run as root.
  const own = site.hasAccounts
    ? unitText.replaceAll(/^(?:User|StateDirectoryMode)\s*=.*\n/gm, "")
    : unitText;
  const { text, replaced } = refreshUnit(own, renderUnit(site.service));
  if (text === unitText) return;
  changes.made(() => systemctl(site, "daemon-reload"));
  changes.file(unitPath, text);
  await systemctl(site, "daemon-reload");
  // Nobody has chosen the machine's former name, or the program that `--self` replaces.
  const expected = isOwnUnit(unitText) ? /^ConditionHost=/ : /^ExecStart=/;
  const edits = replaced.filter((line) => !expected.test(line));
  if (edits.length > 0)
    note(
      `${unitPath} had ${edits.join(" and ")}; a drop-in from \`systemctl edit\` would keep that.`,
    );
}

export function supervisorOf(site: Installation, whyDetached: string | undefined): Supervisor {
  return {
    whyDetached,
    start() {
      rmSync(site.errorFile, { force: true });
      return whyDetached === undefined ? startService(site) : startDetached(site);
    },
    async stop() {
      if (whyDetached === undefined) await systemctl(site, "stop", site.unit);
      // It may have been started by hand, or detached before the host could run a service.
      await stopDaemon(daemonOf(site));
    },
  };
}

async function startService(site: Installation): Promise<WhyExited> {
  const since = `--since=@${Math.floor(Date.now() / 1_000)}`;
  const show = async (key: string) =>
    (await systemctl(site, "show", "--value", "-p", key, site.unit)).trim();
  await systemctl(site, "reset-failed", site.unit).catch(() => undefined);
  await systemctl(site, "start", site.unit);
  const pid = await show("MainPID");
  return async () => {
    // systemd may have started it again since the last look.
    if (pid !== "0" && (await show("MainPID")) === pid) return undefined;
    const own = orUndefined(() => readFileSync(site.errorFile, "utf8").trim());
    if (own) return own;
    // A node that is killed, or cannot load its code, writes no such file.
    const unit = `${site.isSystem ? "--unit" : "--user-unit"}=${site.unit}`;
    const log = await run("journalctl", [unit, since, "--output=cat", "--quiet"]).catch(() => "");
    const end = `${await show("Result")} ${await show("ExecMainStatus")}`;
    return causeIn(log) ?? `systemd reports "${end}"; see \`journalctl ${unit}\``;
  };
}

async function startDetached(site: Installation): Promise<WhyExited> {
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
