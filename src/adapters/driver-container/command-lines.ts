/** The command lines and environments of the runtimes' clients. */

import { notYetExitCode, type RunControl } from "../../core/driver/control.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { RunRequest } from "../../ports/runner.ts";
import {
  endExecScript,
  type Entry,
  entryOf,
  type EntryOptions,
  homePath,
  oomWatchPids,
  reportPath,
  stopScript,
} from "./entry-script.ts";
import { type ContainerOptions, type Mount, quoted, Refusal } from "./options.ts";
import { type Host, idFile, reportFile, type Runtime, variablesOf } from "./runtime.ts";

export interface Container {
  readonly host: Host;
  readonly runtime: Runtime;
  readonly name: string;
  readonly options: ContainerOptions;
  /** All of them, with resolved sources. */
  readonly mounts: readonly Mount[];
  readonly account: Account;
  /** The most that the engine lets a container have. */
  readonly milliCpusMax?: number | undefined;
  /** For a task that has no limit on its memory. */
  readonly shmBytesDefault: number;
  /** The client's working directory, into which podman writes a file named `oom`. */
  readonly clientDirectory: string;
}

/** Who the command is in the container. */
export interface Account {
  /** `USER[:GROUP]`. Unless the task has chosen it, its files belong to the node's task user. */
  readonly user: string;
  readonly name: string;
  readonly groups: readonly string[];
}

export const nodeLabel = "blanket.node";

const fixedFlags = [
  "--rm",
  "--stop-timeout=0",
  "--no-healthcheck",
  // The runtime's own log would hold secrets unmasked.
  "--log-driver=none",
  // The entry script must be pid 1.
  "--init=false",
  // SELinux would otherwise deny access to the task's directory.
  "--security-opt=label=disable",
];

/** Docker's client would set these from its own config, passwords included. */
const proxyVariables = ["HTTP", "HTTPS", "FTP", "NO", "ALL"]
  .map((kind) => `${kind}_PROXY`)
  .flatMap((name) => [name, name.toLowerCase()]);

/** Docker refuses less. */
const dockerLimitsMin = { memoryBytes: 6 * 2 ** 20, milliCpus: 10 };

/** Image names with which podman would read a path on the host. */
const transports =
  /^(?:\/|(?:dir|oci|oci-archive|docker-archive|docker-daemon|containers-storage|sif|tarball|ostree):)/;

const forDocker = new RegExp(`^(?!BLANKET_|(?:${proxyVariables.join("|")})$)`);

/** The keeper's request for podman or docker. @throws Refusal */
export function engineRequest(request: DriverRequest, container: Container): RunRequest {
  const { host, runtime, name, options } = container;
  const { input: _input, limits: _limits, ...rest } = request;
  if (transports.test(options.image)) {
    throw new Refusal(
      `${runtime.name} needs an image name, not the path ${quoted(options.image)}.`,
    );
  }
  const limits = engineLimits(request, container);
  const entry = engineEntry(request, container.account.name, { limits });
  const flags = [
    `--name=${name}`,
    `--label=${nodeLabel}=${host.nodeId}`,
    `--pull=${options.pull}`,
    ...fixedFlags,
    ...(runtime.name === "podman"
      ? ["--http-proxy=false", "--pid=private"]
      : [`--cidfile=${idFile(host, name)}`, ...proxyVariables.map((each) => `--env=${each}`)]),
    `--shm-size=${options.shmBytes ?? request.limits?.memoryBytes ?? container.shmBytesDefault}`,
    ...(options.network === undefined ? [] : [`--network=${options.network}`]),
    ...userFlags(container),
    ...limitFlags(limits),
    ...gpuFlags(runtime, gpusOf(request)),
    ...ioFlags(request, runtime),
    ...publishFlags(request, options),
    ...container.mounts.map(mountFlag),
    `--workdir=${request.directory}`,
    ...Object.keys(entry.values).map((variable) => `--env=${variable}`),
    "--entrypoint=/bin/sh",
  ];
  const client = [runtime.program, "run", ...flags, "--", options.image, ...entry.shellArguments];
  return {
    ...rest,
    argv: ["/bin/sh", "-c", 'cd "$0" && exec "$@"', container.clientDirectory, ...client],
    environment: {
      ...variablesOf(host, runtime.name === "podman" ? /^(?!BLANKET_)/ : forDocker),
      ...entry.values,
    },
    masked: entry.masked,
    control: controlOf(host, runtime, name, request.io),
  };
}

function engineEntry(request: DriverRequest, user: string, options: EntryOptions): Entry {
  const gpus = gpusOf(request);
  // A container sees only its own GPUs, and numbers them from 0.
  const visible = gpus.length > 0 && { CUDA_VISIBLE_DEVICES: [...gpus.keys()].join(",") };
  return entryOf(
    { ...request, environment: { ...request.environment, ...visible } },
    user,
    options,
  );
}

/** The keeper's request for a further command in a running container. @throws Refusal */
export function execRequest(
  request: DriverRequest,
  { host, runtime, name, account }: Pick<Container, "host" | "runtime" | "name" | "account">,
): RunRequest {
  const { input: _input, limits: _limits, ...rest } = request;
  const entry = engineEntry(request, account.name, { isExec: true });
  const variables = [`BLANKET_EXEC=${request.id}`, ...Object.keys(entry.values)];
  const flags = [...ioFlags(request, runtime), ...variables.map((each) => `--env=${each}`)];
  const inside = [runtime.program, "exec"];
  const send = [...inside, name, "/bin/sh", "-c", endExecScript, request.id];
  return {
    ...rest,
    argv: [...inside, ...flags, name, "/bin/sh", ...entry.shellArguments],
    environment: { ...variablesOf(host, /^(?!BLANKET_)/), ...entry.values },
    masked: entry.masked,
    control: {
      ...controlOf(host, runtime, name),
      stop: [...send, "HUP"],
      // The container may be gone. The second KILL is for processes forked during the first.
      teardown: ["/bin/sh", "-c", '"$@"; exit 0', "sh", ...send, "KILL", "KILL"],
    },
  };
}

/** The clients would otherwise keep Ctrl-P for themselves. Docker needs some such keys. */
function ioFlags({ io }: DriverRequest, { name }: Runtime): readonly string[] {
  if (io === undefined) return [];
  const keys = name === "podman" ? "" : "ctrl-@,ctrl-_,ctrl-@,ctrl-^,ctrl-@,ctrl-_,ctrl-@,ctrl-^";
  return ["--interactive", `--detach-keys=${keys}`, ...(io.terminal ? ["--tty"] : [])];
}

function publishFlags({ input }: DriverRequest, { network }: ContainerOptions): readonly string[] {
  const ports = network === "host" ? [] : (input?.ports ?? []);
  if (ports.length > 0 && network === "none")
    throw new Refusal('A container with network = "none" can have no ports.');
  // The server has to listen on 0.0.0.0, and Docker's rules bypass the machine's firewall.
  const address = input?.isRank ? "" : "127.0.0.1:";
  return ports.map((port) => `--publish=${address}${port}:${port}`);
}

/** The limits that go to the runtime. Apptainer's processes are the keeper's, so it gets none. */
export function engineLimits({ limits = {} }: DriverRequest, container: Container): RunLimits {
  const { host, runtime, milliCpusMax = Infinity } = container;
  if (!host.enforcesLimits || runtime.name === "apptainer") return {};
  if (runtime.name === "podman") return limits;
  const { memoryBytes, milliCpus } = limits;
  return {
    ...limits,
    ...(memoryBytes && { memoryBytes: Math.max(memoryBytes, dockerLimitsMin.memoryBytes) }),
    ...(milliCpus && {
      milliCpus: Math.min(Math.max(milliCpus, dockerLimitsMin.milliCpus), milliCpusMax),
    }),
  };
}

/** The variables that locate a runtime and its storage. The keeper writes them to disk. */
const locating =
  /^(?:PATH|HOME|USER|TMPDIR|LD_LIBRARY_PATH|SSH_AUTH_SOCK|DBUS_SESSION_BUS_ADDRESS|(?:XDG|DOCKER|PODMAN|CONTAINERS?|STORAGE)_(?!.*(?:AUTH|PASS|TOKEN|SECRET)).*)$/;

/**
 * If podman is killed just after it has started its monitor, conmon, it has no record of that
 * process, which then waits for ever with an unstarted container. An empty report shows the risk.
 * The container's first process can outlive conmon, so it is found by the report in its root.
 */
const podmanTeardown = `"$0" rm --force --volumes --ignore "$1" || exit
[ ! -s "$2" ] || exit 0
for file in $(grep -lszxF -e "$1" /proc/[0-9]*/cmdline); do
  pid=\${file#/proc/}; pid=\${pid%/*}
  [ "$(cat /proc/$pid/comm)" = conmon ] || continue
  kill -KILL $(cat /proc/$pid/task/$pid/children); sleep 0.1
  [ "$(cat /proc/$pid/comm)" != conmon ] || kill -KILL $(cat /proc/$pid/task/$pid/children) $pid
done
for process in /proc/[0-9]*; do
  [ $process/root${reportPath} -ef "$2" ] && kill -KILL \${process#/proc/}
done
exit 0`;

/**
 * A container can outlive its engine. So while that does not answer, the teardown is over only if
 * the container was never created, or has reported its end.
 */
const dockerTeardown = `timeout 45 "$0" rm --force --volumes "$1" && exit
timeout 10 "$0" version >/dev/null && exit 1
[ -s "$3" ] && ! grep -q '^exit ' "$2" || exit 0
exit ${notYetExitCode}`;

export function controlOf(
  host: Host,
  { name, program }: Runtime,
  container: string,
  io?: DriverRequest["io"],
): RunControl {
  const needsHangup = io?.terminal !== undefined && io.isInteractive === true;
  const script = name === "podman" ? podmanTeardown : dockerTeardown;
  const files = [reportFile(host, container), idFile(host, container)];
  return {
    subject: `The container ${container}`,
    stop: [program, "exec", container, "/bin/sh", "-c", stopScript(needsHangup)],
    teardown: ["/bin/sh", "-c", script, program, container, ...files],
    environment: variablesOf(host, locating),
  };
}

function userFlags({ host, options, account }: Container): readonly string[] {
  const flags = [
    `--user=${account.user}`,
    ...account.groups.map((group) => `--group-add=${group}`),
  ];
  if (host.taskUser === undefined) return flags;
  if (options.user !== undefined) {
    throw new Refusal("This node runs every task as its task_user; remove the container's user.");
  }
  // The task chooses the image, which could bring a setuid program.
  return [...flags, "--security-opt=no-new-privileges", "--cap-drop=all"];
}

function limitFlags({ memoryBytes, milliCpus, pids }: RunLimits): readonly string[] {
  const scriptPids = memoryBytes === undefined ? 1 : 1 + oomWatchPids;
  return [
    ...(memoryBytes === undefined
      ? []
      : [`--memory=${memoryBytes}`, `--memory-swap=${memoryBytes}`]),
    ...(milliCpus === undefined ? [] : [`--cpus=${milliCpus / 1_000}`]),
    ...(pids === undefined ? [] : [`--pids-limit=${pids + scriptPids}`]),
  ];
}

/** The indexes that the node has reserved. */
function gpusOf({ input, environment }: DriverRequest): readonly string[] {
  if ((input?.resources["gpus"] ?? 0) === 0) return [];
  return environment["CUDA_VISIBLE_DEVICES"]?.split(",").filter(Boolean) ?? [];
}

function gpuFlags({ name }: Runtime, gpus: readonly string[]): readonly string[] {
  if (name === "podman") return gpus.map((gpu) => `--device=nvidia.com/gpu=${gpu}`);
  return gpus.length === 0 ? [] : [`--gpus="device=${gpus.join(",")}"`];
}

/** Every runtime reads the value as one line of CSV. */
function mountFlag({ source, target, isReadOnly }: Mount): string {
  const fields = ["type=bind", `source=${source}`, `destination=${target}`].map((field) =>
    /[,"\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field,
  );
  return `--mount=${fields.join(",")}${isReadOnly ? ",readonly" : ""}`;
}

export const scratchName = "scratch";

/** Apptainer may run as the task user, who must not see the rest of the node's environment. */
export const forApptainer = /^(?:(?:APPTAINER|SINGULARITY)_|(?:https?|no)_proxy$|SSL_CERT_|PATH$)/i;

/**
 * The keeper's request for Apptainer. Its containers are ordinary descendants of the client, so the
 * keeper signals, limits and measures them like any command. @throws Refusal
 */
export function apptainerRequest(request: DriverRequest, container: Container): RunRequest {
  const { host, runtime, options } = container;
  const { input, ...rest } = request;
  const entry = entryOf(request, container.account.name);
  const flags = [
    "--containall",
    // Otherwise /tmp and the home directory share 64 MB of memory.
    `--workdir=${container.clientDirectory}/${scratchName}`,
    `--home=${container.clientDirectory}/${scratchName}/home:${homePath}`,
    ...(options.pull === "always" ? ["--disable-cache"] : []),
    ...apptainerFlags(request, options, container.mounts),
  ];
  const image = apptainerImage(options);
  const inherited = Object.entries(request.environment).filter(([name]) =>
    input?.inherited.includes(name),
  );
  const values = Object.entries(entry.values).map(([name, text]) => [`APPTAINERENV_${name}`, text]);
  return {
    ...rest,
    argv: [
      runtime.program,
      "--silent",
      "exec",
      ...flags,
      image,
      "/bin/sh",
      ...entry.shellArguments,
    ],
    environment: {
      ...Object.fromEntries([...inherited, ...values]),
      ...(host.taskUser === undefined && variablesOf(host, locating)),
      ...variablesOf(host, forApptainer),
    },
    masked: entry.masked.map((name) => `APPTAINERENV_${name}`),
  };
}

/** The flags that every container of Apptainer has. @throws Refusal */
export function apptainerFlags(
  request: DriverRequest,
  options: ContainerOptions,
  mounts: readonly Mount[],
): readonly string[] {
  if (options.user !== undefined) {
    throw new Refusal("Apptainer cannot change the user; remove the container's user.");
  }
  if (options.shmBytes !== undefined) {
    throw new Refusal("Apptainer cannot set the size of /dev/shm; remove shm_size.");
  }
  const { network = "host" } = options;
  return [
    "--no-eval",
    `--pwd=${request.directory}`,
    ...(network === "host" ? [] : ["--net", `--network=${network}`]),
    ...(gpusOf(request).length === 0 ? [] : ["--nv"]),
    ...mounts.map(mountFlag),
  ];
}

function apptainerImage({ image, pull }: ContainerOptions): string {
  if (image.endsWith(".sif") && !image.includes(":")) return image;
  // A directory as the image would be a mount that the node has not allowed.
  if (transports.test(image)) {
    throw new Refusal(`Apptainer needs an image name or a .sif file, not ${quoted(image)}.`);
  }
  if (pull === "never") throw new Refusal('With pull = "never", Apptainer needs a .sif file.');
  return image.includes("://") ? image : `docker://${image}`;
}
