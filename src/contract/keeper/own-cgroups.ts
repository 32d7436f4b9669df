/** The cgroup v1 controllers that the keeper uses. */
export const controllers = ["memory", "cpu", "cpuacct", "pids"] as const;
export type Controller = (typeof controllers)[number];

/** The directories of a process's cgroups: one for each v1 controller, and `unified` for v2. */
export type CgroupPaths = Readonly<Partial<Record<Controller | "unified", string>>>;

/**
 * A v2 cgroup that contains processes cannot pass controllers to its children. So the daemon moves
 * into a child with this name, and the keeper creates the tasks' groups beside it.
 */
export const leafName = "blanket-node";

/** Java and other runtimes size themselves from their cgroup, and may run as any user. */
export const cgroupMode = 0o755;

/** Reads /proc/PID/cgroup and /proc/PID/mountinfo: cgroups(7), proc_pid_mountinfo(5). */
export function parseOwnCgroups(cgroup: string, mountinfo: string): CgroupPaths {
  const mounts = mountinfo.split("\n").flatMap(parseMount);
  const paths: Partial<Record<Controller | "unified", string>> = {};
  for (const line of cgroup.split("\n")) {
    const [, names, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    // A cgroup outside of the cgroup namespace has a path that starts with "/..".
    if (names === undefined || path === undefined || /^\/\.\.(?:\/|$)/.test(path)) continue;
    const listed = controllers.filter((name) => names.split(",").includes(name));
    for (const name of names === "" ? (["unified"] as const) : listed) {
      const mount = mounts.findLast(
        ({ root, provides }) => provides.includes(name) && `${path}/`.startsWith(`${root}/`),
      );
      if (mount === undefined) continue;
      paths[name] = mount.point + path.slice(mount.root.length).replace(/\/$/, "");
    }
  }
  return paths;
}

interface Mount {
  /** The cgroup that is mounted, without a trailing slash. A container may get only its own. */
  readonly root: string;
  readonly point: string;
  readonly provides: readonly string[];
}

function parseMount(line: string): Mount[] {
  const [before = "", after = ""] = line.split(" - ");
  const [type, , options = ""] = after.split(" ");
  const [root, point] = before.split(" ").slice(3, 5).map(unescaped);
  if (root === undefined || point === undefined) return [];
  if (type !== "cgroup" && type !== "cgroup2") return [];
  const provides = type === "cgroup2" ? ["unified"] : options.split(",");
  return [{ root: root.replace(/\/$/, ""), point, provides }];
}

function unescaped(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_all, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}
