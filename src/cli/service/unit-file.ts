import { BlanketError } from "../../core/errors.ts";

/** All paths are absolute. */
export interface Service {
  /** The account of a system service, or undefined for a user service. */
  readonly account: string | undefined;
  readonly launcher: string;
  readonly searchPath: readonly string[];
  /** Undefined if the config file sets it. */
  readonly dataDirectory: string | undefined;
  /** Undefined to let the node search for one. */
  readonly configFile: string | undefined;
  /** The variables of other programs that the node uses, such as a GPU mask. None is secret. */
  readonly inherited: Readonly<Record<string, string>>;
  /** Where the node writes the error that ends it. */
  readonly errorFile?: string;
  /** The id and the host name of the only machine that may start it. Either is enough. */
  readonly hosts?: readonly string[];
}

/** systemd creates this directory for the system service, because of `StateDirectory=`. */
export const stateDirectory = "/var/lib/blanket";

/**
 * systemd runs this in the child `.control` of the unit's v2 cgroup. Running tasks keep that cgroup
 * alive, and the kernel admits no new process to it while it has controllers enabled for its
 * children (status 219/CGROUP). `DelegateSubgroup=` would avoid that, but needs systemd 254.
 */
const releaseControllers = [
  "own=/sys/fs/cgroup$(sed -n s/^0:://p /proc/self/cgroup)",
  '[ "$(basename "$own")" = .control ] && [ -d "$own" ] || exit 0',
  'find "$(dirname "$own")" -depth -type d ! -name .control | while read -r group',
  'do echo "-cpu -memory -pids" >"$group/cgroup.subtree_control"',
  "done",
].join("; ");

/** They provide network mounts and the directory of users. */
const bootUnits = "remote-fs.target nss-user-lookup.target autofs.service";

/**
 * `After=` is not enough: no target waits for a mount with `nofail`, and a user's unit cannot name
 * system units. A restart after the boot does not wait.
 */
const awaitMounts = [
  `while systemctl is-system-running | grep -qE "initializing|starting" && systemctl list-jobs --no-legend "*.mount" ${bootUnits} | grep -qw start`,
  "do sleep 1",
  "done",
].join("; ");
/** By default, systemd fails a start that takes 90 seconds. */
const awaitMountsSecondsMax = 80;

export function variablesOf(service: Service): Readonly<Record<string, string>> {
  const { searchPath, dataDirectory, configFile, errorFile } = service;
  return {
    ...service.inherited,
    PATH: searchPath.join(":"),
    ...(dataDirectory && { BLANKET_DATA: dataDirectory }),
    ...(configFile && { BLANKET_CONFIG: configFile }),
    ...(errorFile && { BLANKET_ERROR_FILE: errorFile }),
    BLANKET_CGROUP_DELEGATED: "true",
  };
}

/** @throws COMMAND_INVALID if a path contains a control character */
export function renderUnit(service: Service): string {
  const { account } = service;
  const isSystem = account !== undefined;
  return [
    "# Written by `blanket service install`.",
    "[Unit]",
    "Description=Blanket",
    ...(service.hosts ?? []).map((host) => `ConditionHost=|${host}`),
    ...(isSystem ? [`After=${bootUnits}`] : []),
    // A user's service manager has no network targets.
    ...(isSystem ? ["Wants=network-online.target", "After=network-online.target"] : []),
    "",
    "[Service]",
    "# At boot, wait for the mounts that tasks may need.",
    `ExecStartPre=-/usr/bin/env timeout ${awaitMountsSecondsMax} /bin/sh -c '${awaitMounts}'`,
    `ExecStart=${command(service.launcher)} node`,
    "SyslogIdentifier=blanket",
    ...(isSystem
      ? [
          `User=${account}`,
          "StateDirectory=blanket",
          // The `task_user` of a root node must be able to pass through.
          `StateDirectoryMode=${account === "root" ? "0711" : "0700"}`,
          `WorkingDirectory=${stateDirectory}`,
        ]
      : []),
    ...Object.entries(variablesOf(service)).map((pair) => `Environment=${quote(pair.join("="))}`),
    "# Keep tasks running when the node stops.",
    "KillMode=process",
    "# Keep the node running when a task runs out of memory.",
    "OOMPolicy=continue",
    "# Let the node enforce the limits of tasks with cgroups.",
    "Delegate=yes",
    "# systemd cannot start the node again while its cgroup has controllers enabled.",
    `ExecStopPost=-/bin/sh -c '${releaseControllers.replaceAll("$", () => "$$")}'`,
    "Restart=on-failure",
    "RestartSec=5",
    "# These exit codes mean a wrong setting, which a restart cannot fix.",
    "RestartPreventExitStatus=2 5",
    "LimitNOFILE=65536",
    // InfiniBand pins its buffers. A user's service manager cannot raise the limit.
    ...(isSystem ? ["LimitMEMLOCK=infinity"] : []),
    "",
    "[Install]",
    `WantedBy=${isSystem ? "multi-user" : "default"}.target`,
    "",
  ].join("\n");
}

/**
 * systemd rejects quotes and backslashes in the path of an executable, and has no escape for `$`
 * there. It accepts all of them in an argument.
 */
function command(launcher: string): string {
  if (!/["'\\$]/.test(launcher)) return quote(launcher);
  return `/bin/sh ${quote(launcher).replaceAll("$", () => "$$")}`;
}

/** See "Quoting" in systemd.syntax(7) and "Specifiers" in systemd.unit(5). */
function quote(word: string): string {
  if (/\p{Cc}/u.test(word)) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `cannot write ${JSON.stringify(word)} to a unit file, because it contains a control character; use another path.`,
    );
  }
  const escaped = word.replaceAll(/["\\]/g, String.raw`\$&`).replaceAll("%", "%%");
  return /^[\w/.:=@+-]+$/.test(word) ? word : `"${escaped}"`;
}
