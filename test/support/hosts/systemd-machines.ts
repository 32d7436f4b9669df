/** Machines with real systemd, logind, journald and sshd, in namespaces. They have no Node.js. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  accessSync,
  closeSync,
  constants,
  mkdirSync,
  openSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";

import { parseOwnCgroups } from "../../../src/contract/keeper/own-cgroups.ts";
import { type Ended, observe, type Started } from "../cli.ts";
import { eventually } from "../eventually.ts";
import { testTool } from "../test-tools.ts";
import { type HangWatch, journalOf, watchHangs } from "./describe-hang.ts";
import { type Each, type Host, type HostNetwork, startHostNetwork } from "./network.ts";
import { archiveWith, type ReleaseFields } from "./ssh-hosts.ts";

/** Each shell command is an ssh login of its own, and starts in the user's home. */
export interface Login {
  run(command: string): Promise<Ended>;
  /** Returns the trimmed stdout of a command that must succeed. */
  output(command: string): Promise<string>;
  /** Leaves stdin open. With a terminal, stderr arrives in stdout, and `\x03` is Ctrl-C. */
  start(command: string, options?: { readonly terminal?: boolean }): Started;
}

export interface SystemdMachine {
  readonly name: string;
  readonly address: string;
  readonly address6: string;
  /** Its place in the network, for `network.have`. */
  readonly host: Host;
  readonly ada: Login;
  readonly root: Login;
  /** For a user that the test has created. */
  login(user: string): Login;
  /** The journal's last lines. It can be read while the machine is off. */
  journal(): string;
  /** Silences the network and kills every process. Unlike a real one, it loses no written data. */
  powerCut(): Promise<void>;
  /** Lets systemd stop every unit, and then cuts the power. */
  shutDown(): Promise<void>;
  /** Like a suspend, but its monotonic clock goes on. Returns the function that resumes it. */
  freeze(): () => void;
  /** Starts it with the same disk and addresses, and waits until a login works. */
  boot(): Promise<void>;
}

export interface Machines<Names extends readonly string[]> {
  readonly machines: Each<Names, SystemdMachine>;
  readonly network: HostNetwork<Names>;
  /** The directory that every machine sees as /mnt/archives. */
  readonly archives: string;
  /** Like `archiveWith`, but returns the path that the archive has on every machine. */
  archiveWith(this: void, build: string, code?: string, fields?: ReleaseFields): string;
  throwIfHung: HangWatch["throwIfHung"];
  dispose(): Promise<void>;
}

export interface MachineOptions {
  /** All machines have the same /home. */
  readonly sharedHome?: boolean;
  /** Users can open /dev/fuse, as on a machine with udev. */
  readonly hasFuse?: boolean;
}

interface Site extends MachineOptions {
  readonly directory: string;
  readonly sshd: string;
}

/** Only this machine has the checkout, at /mnt/blanket, and its `blanket` on the PATH. */
const machineWithCheckout = "rabbit";
const checkout = join(import.meta.dirname, "../../..");
const bootMsMax = 60_000;
let boots = 0;

/** The cgroup v2 directory of this process, in the hybrid layout or the pure one. */
function ownCgroup(): string | undefined {
  const read = (name: string) => readFileSync(`/proc/self/${name}`, "utf8");
  return parseOwnCgroups(read("cgroup"), read("mountinfo")).unified;
}

export function canMakeCgroups(): boolean {
  try {
    accessSync(ownCgroup() ?? "", constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Their disks are in `directory`, which the caller removes after `dispose`. */
export async function startMachines<const Names extends readonly string[]>(
  directory: string,
  names: Names,
  options: MachineOptions = {},
): Promise<Machines<Names>> {
  const site = { ...options, directory, sshd: await testTool("sshd") };
  const archives = join(directory, "archives");
  mkdirSync(archives);
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(directory, "key")]);
  const network = await startHostNetwork(names);
  const hosts: readonly Host[] = network.hosts;
  const hangs = watchMachines(site, hosts);
  const machines = hosts.map((host) => createMachine(site, host, hangs));

  async function dispose(): Promise<void> {
    await Promise.allSettled(machines.map((machine) => machine.powerCut()));
    await network.dispose();
  }

  try {
    writeFileSync(join(directory, "hosts"), hostsFile(machines));
    await Promise.all(machines.map((machine) => machine.boot()));
  } catch (error) {
    await dispose();
    throw error;
  }
  return {
    machines: machines as Each<Names, SystemdMachine>,
    network,
    archives,
    archiveWith: (build, code = "", fields = {}) =>
      join("/mnt/archives", basename(archiveWith(archives, build, code, fields))),
    throwIfHung: hangs.throwIfHung,
    dispose,
  };
}

function hostsFile(machines: readonly SystemdMachine[]): string {
  const lines = machines.map(({ name, address, address6 }) => {
    return `${address} ${name}\n${address6} ${name}\n`;
  });
  return `127.0.0.1 localhost\n::1 localhost\n${lines.join("")}`;
}

function pathsOf({ directory, sharedHome }: Site, { name }: Host) {
  const disk = join(directory, name);
  return {
    disk,
    homes: join(sharedHome ? directory : disk, "home"),
    console: join(disk, "console"),
    journal: join(disk, "root/var/log/journal"),
  };
}

function watchMachines(site: Site, hosts: readonly Host[]): HangWatch {
  const logs = hosts.map((host) => {
    const { disk, homes, journal } = pathsOf(site, host);
    const data = `{${homes}/ada/.local/share,${disk}/root/var/lib}/blanket*/{,*/,*/*/}`;
    return { host, journal, logs: [`${data}node.log`, `${data}keeper*/log`] };
  });
  return watchHangs(logs, process.env);
}

function createMachine(site: Site, host: Host, hangs: HangWatch): SystemdMachine {
  const paths = pathsOf(site, host);
  const address6 = `fd77::${host.address.split(".").at(-1)}`;
  const root = createLogin(site, host, "root", hangs);
  const journal = () => journalOf(paths.journal);
  let power: ChildProcess | undefined;
  let group = "";
  return {
    name: host.name,
    address: host.address,
    address6,
    host,
    ada: createLogin(site, host, "ada", hangs),
    root,
    login: (user) => createLogin(site, host, user, hangs),
    journal,
    async powerCut() {
      if (power === undefined) return;
      const cut = power;
      power = undefined;
      try {
        // Otherwise the kernel would tell the other machines that the connections have closed.
        host.run("ip link set eth0 down");
      } finally {
        cut.stdin?.end();
        if (cut.exitCode === null && cut.signalCode === null) await once(cut, "exit");
      }
    },
    async shutDown() {
      // The login may end before the command does.
      await root.run("systemctl --no-block poweroff");
      const isOff = () =>
        readFileSync(join(group, "cgroup.events"), "utf8").includes("populated 0");
      await eventually(`${host.name} has shut down`, isOff, bootMsMax);
      await this.powerCut();
    },
    freeze() {
      writeFileSync(join(group, "cgroup.freeze"), "1");
      host.run("ip link set eth0 down");
      return () => {
        plugIn(host, address6);
        writeFileSync(join(group, "cgroup.freeze"), "0");
      };
    },
    async boot() {
      if (power !== undefined) throw new Error(`${host.name} is running; cut its power first`);
      plugIn(host, address6);
      group = nextCgroup(host);
      power = powerOn(site, host, group);
      try {
        await eventually(`${host.name} has sshd`, () => root.output("echo up"), bootMsMax);
      } catch (cause) {
        const output = readFileSync(paths.console, "utf8");
        throw new Error(`${host.name} did not boot:\n${output}\n${journal()}`, { cause });
      }
    },
  };
}

function plugIn(host: Host, address6: string): void {
  host.run("ip link set eth0 up");
  // An interface loses its IPv6 addresses when it goes down.
  if (hasIpv6(host)) host.run(`ip address replace ${address6}/64 dev eth0 nodad`);
}

/** A test may turn it off before a boot. */
function hasIpv6(host: Host): boolean {
  return host.run("sysctl --values --ignore net.ipv6.conf.eth0.disable_ipv6").trim() === "0";
}

function nextCgroup(host: Host): string {
  const parent = ownCgroup();
  if (parent === undefined) throw new Error("a machine with systemd needs cgroup v2 mounted");
  return join(parent, `machine-${host.name}-${process.pid}-${boots++}`);
}

/** The machine runs until the stdin of the returned process closes. */
function powerOn(site: Site, host: Host, group: string): ChildProcess {
  const paths = pathsOf(site, host);
  const env = {
    PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
    SITE: site.directory,
    HOMES: paths.homes,
    SSHD: site.sshd,
    FUSE: site.hasFuse ? "yes" : "",
    CHECKOUT: host.name === machineWithCheckout ? checkout : "",
  };
  const unshare = ["unshare", "--pid", "--mount", "--ipc", "--cgroup", "--fork", "--kill-child"];
  const boot = ["nsenter", ...host.enter, ...unshare, "bash", join(import.meta.dirname, "boot.sh")];
  mkdirSync(paths.disk, { recursive: true });
  const log = openSync(paths.console, "a");
  try {
    // Detached, so that it can still clean up after a signal to the test runner's process group.
    return spawn("sh", [join(import.meta.dirname, "power.sh"), group, ...boot], {
      cwd: paths.disk,
      env,
      detached: true,
      stdio: ["pipe", log, log],
    });
  } finally {
    closeSync(log);
  }
}

/** It connects over the machine's own loopback, so it works whatever is wrong with the network. */
function createLogin(site: Site, host: Host, user: string, hangs: HangWatch): Login {
  const options = [
    "BatchMode=yes",
    "IdentityAgent=none",
    "LogLevel=error",
    "StrictHostKeyChecking=no",
    "UserKnownHostsFile=/dev/null",
  ].flatMap((option) => ["-o", option]);
  const ssh = ["ssh", "-F", "none", "-i", join(site.directory, "key"), ...options];

  const start: Login["start"] = (command, { terminal = false } = {}) => {
    const words = [...ssh, terminal ? "-tt" : "-T", `${user}@127.0.0.1`, command];
    return observe(spawn("nsenter", [...host.enter, ...words]));
  };
  const run: Login["run"] = (command) =>
    hangs.ended([`${user}@${host.name}:`, ...command.split(" ")], start(command));
  return {
    start,
    run,
    async output(command) {
      const { code, out, err } = await run(command);
      if (code === 0) return out.trim();
      throw new Error(`${command} exited with ${code} for ${user}@${host.name}:\n${out}${err}`);
    },
  };
}
