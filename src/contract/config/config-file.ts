import { Type, type Static } from "typebox";
import { Compile } from "typebox/compile";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { nodeRetentionSchema } from "../schema/retention.ts";
import { schemaProblems, type KeyWords } from "../schema/schema-problems.ts";

/** What docs/config.md tells of a key, beside its type. */
interface KeyNotes {
  /** What it means, with its unit, and why one would say it. */
  readonly description: string;
  /** What holds where it is left out, with the reason where that is not plain. */
  readonly unset: string;
}

const text = (notes: KeyNotes) => Type.Optional(Type.String({ ...notes }));
const texts = (notes: KeyNotes) => Type.Optional(Type.Array(Type.String(), { ...notes }));
const truth = (notes: KeyNotes) => Type.Optional(Type.Boolean({ ...notes }));
const whole = (notes: KeyNotes, bounds: { readonly minimum: number; readonly maximum?: number }) =>
  Type.Optional(Type.Integer({ ...notes, ...bounds }));

/** The optional file of a node. What it leaves out has its default. */
export const configFileSchema = Type.Object(
  {
    name: text({
      description: "The node's name. It stands in the tag `node:NAME` and in its workers' ids.",
      unset: "the host name up to its first dot",
    }),
    data: text({
      description: "The data directory: tasks, results and the node's identity.",
      unset: "`$XDG_DATA_HOME/blanket`, else `~/.local/share/blanket`",
    }),
    http: text({
      description:
        "`HOST:PORT` of REST. A port alone is one on 127.0.0.1, port 0 any free one. Where other machines reach it, they need [access tokens](security.md#access-tokens).",
      unset: "`127.0.0.1:8773`: nobody else asks before you say so",
    }),
    join: texts({
      description:
        "Members of the cluster to join: join tokens, `HOST:PORT`, multiaddrs, or `@FILE` with any of these.",
      unset: "nobody: at its first start the node founds a cluster",
    }),
    secret_file: text({
      description:
        "A file with the cluster's secret, 64 hexadecimal digits, where `join` has only addresses. `BLANKET_SECRET` is the secret itself.",
      unset: "the one that the data directory keeps",
    }),
    listen: texts({
      description: "`IP:PORT` or multiaddrs at which other nodes reach this one.",
      unset: "`/ip4/0.0.0.0/tcp/8774`, since nobody gets in without the secret",
    }),
    advertise: texts({
      description:
        "Addresses that other nodes are told, where those differ from what it listens at (NAT, containers).",
      unset: "those that it listens at",
    }),
    mdns: truth({
      description: "Finds nodes of the same cluster on the local network, by multicast.",
      unset: "`false`",
    }),
    slots: whole(
      { description: "Tasks that run at once; 0 takes no work.", unset: "one for each CPU" },
      { minimum: 0, maximum: limits.slotsMax },
    ),
    tags: texts({
      description: "Capabilities of this machine, beside those that are detected.",
      unset: "none",
    }),
    types: texts({
      description:
        "Directories of task types; the first of a name wins. In the environment they have colons between them.",
      unset: "none beside `./task-types` and the shipped ones, which follow in any case",
    }),
    store_module: text({
      description: "The database: an abstract-level module, by a package's name or a path.",
      unset: "`level`, which is LevelDB",
    }),
    host_names: texts({
      description:
        "Names, beside its own, under which this node's REST may be asked. Others are refused, since a web page could hide behind them.",
      unset: "none",
    }),
    pass_environment: texts({
      description:
        "Names of the node's own variables that tasks get beside the usual ones; a trailing `*` stands for any rest.",
      unset: "none, since they may hold secrets",
    }),
    upload_bytes_max: whole(
      {
        description:
          "The largest file that is taken with a task, in bytes: what is uploaded fills this node's disk.",
        unset: `\`${limits.uploadBytesMax}\`, 1 GiB`,
      },
      { minimum: 1 },
    ),
    log_bytes_max: whole(
      {
        description:
          "What the logs of a task may take, in bytes: the middle of longer ones is dropped while they grow.",
        unset: `\`${limits.logBytesMax}\`, 50 MiB`,
      },
      { minimum: limits.logBytesMaxMin },
    ),
    retention: Type.Optional(nodeRetentionSchema),
    insecure: truth({
      description:
        "Lets other machines ask without an access token: whoever reaches `http` runs commands.",
      unset: "`false`",
    }),
    read_only: truth({
      description: "REST shows everything and changes nothing.",
      unset: "`false`",
    }),
    requests_per_second_max: whole(
      {
        description:
          "Requests that one address of another machine may send in a second; 0 is no limit.",
        unset: "`1000`, more than any honest client sends",
      },
      { minimum: 0 },
    ),
    tls_cert: text({
      description:
        "PEM file with the certificate of REST, which then speaks HTTPS alone; read again when it changes.",
      unset: "none: plain HTTP",
    }),
    tls_key: text({ description: "PEM file with the certificate's key.", unset: "none" }),
    stop_tasks: truth({
      description: "Ends running tasks when the node stops.",
      unset: "`false`: they outlive it, and the next start takes them over",
    }),
  },
  { additionalProperties: false },
);

/** A checked file, as it is written. */
export type ConfigFile = Static<typeof configFileSchema>;

const validator = Compile(configFileSchema);

const words: KeyWords = {
  keysAt: (path) => (path === "" ? Object.keys(configFileSchema.properties) : undefined),
  unknown: () => undefined,
  misfit: () => undefined,
};

/**
 * Checks a parsed TOML document; `path` is for the sentence.
 *
 * @throws CONFIG_INVALID naming file and key
 */
export function parseConfigFile(path: string, document: unknown): ConfigFile {
  if (validator.Check(document)) return document;
  const problems = schemaProblems(validator.Errors(document), words);
  const [first, ...others] = problems.map(({ message }) => message);
  const more = others.length === 0 ? "" : ` (and ${others.length} more: ${others.join(" ")})`;
  throw new BlanketError("CONFIG_INVALID", `${path}: ${first ?? "it is not valid."}${more}`, {
    file: path,
    problems,
  });
}
