import { Type, type Static } from "typebox";
import { Compile } from "typebox/compile";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import { relax, type SchemaNode } from "../schema/relax.ts";
import { resourcesSchema } from "../schema/resources.ts";
import { nodeRetentionSchema } from "../schema/retention.ts";
import { firstProblems, schemaProblems, type KeyWords } from "../schema/schema-problems.ts";
import { placeProblem, type KeyPlaces } from "../text/locate-keys.ts";
import { pbsConfigSchema, sgeConfigSchema, slurmConfigSchema } from "./batch.ts";
import { containerConfigSchema } from "./container.ts";

/** The text of a key's row in docs/config.md. */
interface KeyNotes extends Pick<SchemaNode, "holds"> {
  readonly description: string;
  /** The default value. */
  readonly unset: string;
}

const text = (notes: KeyNotes) => Type.Optional(Type.String({ ...notes }));
const texts = (notes: KeyNotes) => Type.Optional(Type.Array(Type.String(), { ...notes }));
const paths = (notes: KeyNotes) =>
  Type.Optional(Type.Array(Type.String({ holds: "path" }), { ...notes }));
const truth = (notes: KeyNotes) => Type.Optional(Type.Boolean({ ...notes }));
const whole = (notes: KeyNotes, bounds: { readonly minimum: number; readonly maximum?: number }) =>
  Type.Optional(Type.Integer({ ...notes, ...bounds }));

/** The node's configuration file. Every key is optional. */
export const configFileSchema = Type.Object(
  {
    name: text({
      description: "The node's name. It appears in the tag `node:NAME` and in worker ids.",
      unset: "the host name up to its first dot",
    }),
    data: text({
      description: "The directory that holds tasks, results and the node's identity.",
      unset: "`$XDG_DATA_HOME/blanket`, else `~/.local/share/blanket`",
    }),
    http: text({
      holds: "address",
      description:
        "`HOST:PORT` of the REST API. A bare port means 127.0.0.1, and port 0 picks a free port. Requests from other machines need an [access token](security.md#access-tokens).",
      unset: "`127.0.0.1:8773` (this machine only)",
    }),
    hook_listen: text({
      holds: "address",
      description:
        "`HOST:PORT` of a second server that takes only [webhooks](webhooks.md#let-the-sender-reach-a-node). A bare port means 127.0.0.1.",
      unset: "none",
    }),
    join: texts({
      description:
        "The cluster to join. Each entry is a join token, `HOST:PORT`, a multiaddr, or `@FILE` to read entries from a file.",
      unset: "none: the first start creates a new cluster",
    }),
    secret_file: text({
      description:
        "A file that contains the cluster secret (64 hexadecimal digits). Use it if `join` lists only addresses. `BLANKET_SECRET` passes the secret directly.",
      unset: "the secret stored in the data directory",
    }),
    listen: texts({
      description:
        "Addresses on which to listen for other nodes, as `IP:PORT` or multiaddrs. `[::]:PORT` covers IPv4 and IPv6. Only nodes that have the cluster secret can connect.",
      unset: "`/ip4/0.0.0.0/tcp/8774, /ip6/::/tcp/8774`, as far as the machine has them",
    }),
    advertise: texts({
      description:
        "Addresses that other nodes should dial, if they differ from `listen` (NAT, containers).",
      unset: "the `listen` addresses",
    }),
    mdns: truth({
      description: "Discover nodes of the same cluster on the local network with multicast DNS.",
      unset: "`false`",
    }),
    slots: Type.Optional(
      Type.Unsafe<number | string>({
        type: ["integer", "string"],
        minimum: 0,
        maximum: limits.slotsMax,
        description:
          'How many tasks can run at once. With 0, the node runs no tasks itself. `"auto"` or `"auto:MIN-MAX"` [follows the load](resources.md#lending-a-workstation).',
        unset: "the number of CPUs, and one for each GPU that only GPU tasks take",
      }),
    ),
    allow_exec: truth({
      description:
        "Allow [`attach`, `exec`, `signal` and `forward`](interactive.md), through this node and into its tasks.",
      unset: "`true`",
    }),
    fair_share: truth({
      description:
        "Give a free slot to the [owner with the fewest running tasks](sharing.md#fair-share). Set it alike on all nodes.",
      unset: "`true`",
    }),
    timeout_max: Type.Optional(
      Type.Unsafe<number | string>({
        type: ["number", "string"],
        description:
          "The [longest timeout](sharing.md#limit-run-times) for people and tokens that are not admins, such as `3d`. Preemptible tasks may run longer, but then make way for everybody. Set it on every node.",
        unset: "no limit",
      }),
    ),
    fencing: truth({
      description: "Stop taking a task type that [fails only on this node](bad-nodes.md).",
      unset: "`true`",
    }),
    tags: texts({
      description: "Tags to add to the automatically detected ones.",
      unset: "none",
    }),
    types: paths({
      description:
        "Directories to search for task types, before `./task-types` and the built-in types. The first file with a given name wins. Separate directories with colons in `BLANKET_TYPES`.",
      unset: "none",
    }),
    store_module: text({
      description:
        "The database driver: the package name or path of an [abstract-level module](plugins-reference.md#another-database-without-a-plug-in).",
      unset: "`level` (LevelDB)",
    }),
    host_names: texts({
      description:
        "Additional host names that clients may use for the REST API. Requests for unknown names are rejected to prevent DNS rebinding.",
      unset: "none",
    }),
    pass_environment: texts({
      description:
        "Additional variables to pass from the node's environment to tasks. A trailing `*` matches any suffix. Tasks always get `PATH`, `LD_LIBRARY_PATH`, `HOME`, `USER`, `LOGNAME`, `SHELL`, `LANG`, `LC_*`, `TZ` and `TMPDIR`; the rest are withheld because they may contain secrets.",
      unset: "none",
    }),
    visible_gpus: Type.Optional(
      Type.Array(Type.Unsafe<number | string>({ type: ["integer", "string"] }), {
        description:
          "The only GPUs that [the node and its tasks may use](resources.md#keep-a-node-off-some-gpus), as indexes or UUIDs, or `none`.",
        unset: "those that `CUDA_VISIBLE_DEVICES` or AMD's variables leave",
      }),
    ),
    gpu_busy_memory: whole(
      {
        holds: "size",
        description:
          "No task gets a GPU on which programs without a reservation use this much memory. A desktop does not count. [Raise it](gpus.md#a-card-that-also-serves-a-model) to share such cards.",
        unset: "1 GB",
      },
      { minimum: 0 },
    ),
    hide_gpus: truth({
      description: "A task that declares no GPU sees none, even if it sets `CUDA_VISIBLE_DEVICES`.",
      unset: "`false`; always on with `accounts`",
    }),
    gpus_per_owner: whole(
      {
        description:
          "The most GPUs that one owner's tasks may hold in the cluster, apart from preemptible tasks. Set it on every node.",
        unset: "no limit",
      },
      { minimum: 1 },
    ),
    proxy: text({
      description:
        "The forward proxy for webhook channels, heartbeats and the container runtime's client, as `http://[USER:PASSWORD@]HOST:PORT`. An empty string means none.",
      unset: "`$https_proxy` or `$http_proxy`, by the address",
    }),
    no_proxy: texts({
      description:
        "The [domains, addresses and ranges](security.md#forward-proxies) to reach without the proxy.",
      unset: "`$no_proxy`",
    }),
    web_url: text({
      description:
        "The address at which other devices reach the web UI, such as `http://rabbit.local:8773`. Messages link to it.",
      unset: "none",
    }),
    upload_bytes_max: whole(
      {
        holds: "size",
        description: "Maximum size of one uploaded file, and of the results of one imported task.",
        unset: `\`${limits.uploadBytesMax}\` (1 TiB)`,
      },
      { minimum: 1 },
    ),
    log_bytes_max: whole(
      {
        holds: "size",
        description:
          "Maximum combined size of an attempt's stdout and stderr. Beyond it, the middle of the logs is dropped as they grow, and commands that read them fail.",
        unset: "a tenth of the free disk space",
      },
      { minimum: limits.logBytesMaxMin },
    ),
    resources: Type.Optional(
      resourcesSchema({
        description:
          "The node's [capacity](resources.md#resources): `cpus`, `memory`, `gpus` and named counts such as `license = 2`.",
        unset: "the machine's CPUs, memory and GPUs",
      }),
    ),
    retention: Type.Optional(nodeRetentionSchema),
    channels: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description:
          "One `[channels.NAME]` table for each [notification channel](notifications-reference.md#channels).",
        unset: "none",
      }),
    ),
    container: Type.Optional(containerConfigSchema),
    slurm: Type.Optional(slurmConfigSchema),
    pbs: Type.Optional(pbsConfigSchema),
    sge: Type.Optional(sgeConfigSchema),
    plugins: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description:
          "One `[plugins.NAME]` table for each [plug-in](plugins-reference.md#configuration).",
        unset: "none",
      }),
    ),
    allocations: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description:
          "One `[allocations.NAME]` table for each kind of [borrowed node](batch-systems.md#borrowing-whole-nodes).",
        unset: "none",
      }),
    ),
    insecure: truth({
      description:
        "Accept requests from other machines without an access token. Anyone who can reach `http` can then run commands.",
      unset: "`false`",
    }),
    local_access: text({
      description:
        "The [local callers](security.md#local-callers) that need no access token: `owner` (the node's user, root and `local_group`), `all` or `token` (none).",
      unset: "`owner`",
    }),
    local_group: text({
      description: 'A Unix group whose members need no token with `local_access = "owner"`.',
      unset: "none",
    }),
    task_user: text({
      description:
        "The Unix user that [runs tasks](security.md#run-tasks-as-another-user). The node must run as root.",
      unset: "the node's user",
    }),
    accounts: texts({
      description:
        "The Unix users and `@groups` whose tasks [run as themselves](security.md#accounts). It needs `task_user`.",
      unset: "none",
    }),
    enforcement: text({
      description:
        "How the limits of tasks are [enforced](resources.md#enforcement): `auto` (cgroups if possible, else polling), `polling` or `off`.",
      unset: "`auto`",
    }),
    cgroup_delegated: truth({
      description:
        "The node's v2 cgroup is [delegated to it](resources-reference.md#get-cgroups), so it may create groups there.",
      unset: "`false`",
    }),
    strict_environment: truth({
      description:
        "Reject variables that a task's type does not declare, in every submission, edit, retry and import through this node.",
      unset: "`false`",
    }),
    sleeps: truth({
      description:
        "The machine [may be off at any time](clusters.md#machines-that-sleep). Only the tasks that it runs, and their files, depend on it.",
      unset: "`false`",
    }),
    wake_on_lan: truth({
      description: "Other nodes [wake the machine](wake.md) for waiting tasks. Implies `sleeps`.",
      unset: "`false`",
    }),
    accept_cluster_types: truth({
      description:
        "Run [cluster types](task-types.md#cluster-types). If false, the node runs only the types in its own files.",
      unset: "`true`",
    }),
    apply: text({
      description:
        "A directory of task types to [apply to the cluster](task-types.md#apply-a-directory-automatically) at startup and whenever a file changes.",
      unset: "none",
    }),
    read_only: truth({
      description: "Reject REST requests that change anything.",
      unset: "`false`",
    }),
    requests_per_second_max: whole(
      {
        description:
          "Rate limit for each remote address, in requests per second. 0 disables the limit.",
        unset: "`1000`",
      },
      { minimum: 0 },
    ),
    tls_cert: text({
      description:
        "TLS certificate for the REST API (PEM file). If set, the API serves only HTTPS. The file is reloaded when it changes.",
      unset: "none (plain HTTP)",
    }),
    tls_key: text({ description: "Private key for `tls_cert` (PEM file).", unset: "none" }),
    stop_tasks: truth({
      description:
        "Stop running tasks when the node stops. By default they keep running, and the node takes them over when it restarts.",
      unset: "`false`",
    }),
  },
  { additionalProperties: false },
);

export type ConfigFile = Static<typeof configFileSchema>;

const validator = Compile(configFileSchema);

const words: KeyWords = { unknown: () => undefined, misfit: () => undefined };

/**
 * Validates a parsed TOML document. `path` and `places` are used only in the error message.
 *
 * @throws CONFIG_INVALID naming the file, line and key
 */
export function parseConfigFile(path: string, given: unknown, places: KeyPlaces): ConfigFile {
  const document = relax(configFileSchema, given);
  if (validator.Check(document)) return document;
  const problems = firstProblems(schemaProblems(validator, document, words)).map((problem) =>
    placeProblem(problem, places),
  );
  const [first = { message: "it is not valid." }, ...others] = problems;
  const rest = others.map(({ line, message }) =>
    line === undefined ? message : `line ${line}: ${message}`,
  );
  const more = rest.length === 0 ? "" : ` (and ${rest.length} more: ${rest.join(" ")})`;
  throw new BlanketError("CONFIG_INVALID", placedProblem(path, first) + more, {
    file: path,
    key: first.key,
    problems,
  });
}
