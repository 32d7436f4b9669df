import type { NodeFlags } from "../../contract/config/config.ts";
import { readStdin } from "../terminal/terminal.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";

/** What `blanket node` takes, and `blanket config`, which says what comes of it. */
export const nodeFlags = {
  data: {
    kind: "text",
    value: "DIR",
    summary: "Data directory.",
    environment: "BLANKET_DATA",
    fallback: "$XDG_DATA_HOME/blanket, else ~/.local/share/blanket",
  },
  http: {
    kind: "text",
    value: "HOST:PORT",
    summary: "Where REST listens; a port alone is one on 127.0.0.1, port 0 any free one.",
    environment: "BLANKET_HTTP",
    fallback: "127.0.0.1:8773",
  },
  name: {
    kind: "text",
    value: "NAME",
    summary: "The node's name.",
    environment: "BLANKET_NAME",
    fallback: "the host name up to its first dot",
  },
  join: {
    kind: "texts",
    value: "TOKEN|ADDR|@FILE|-",
    summary: "Join a cluster; repeatable.",
    environment: "BLANKET_JOIN",
    fallback: "nobody: at its first start it founds a cluster",
  },
  "secret-file": {
    kind: "text",
    value: "FILE",
    summary: "The cluster's secret, for --join HOST:PORT; $BLANKET_SECRET is the secret itself.",
    environment: "BLANKET_SECRET_FILE",
    fallback: "the one that the data directory keeps",
  },
  listen: {
    kind: "texts",
    value: "ADDR",
    summary: "Where other nodes reach this one; repeatable.",
    environment: "BLANKET_LISTEN",
    fallback: "/ip4/0.0.0.0/tcp/8774",
  },
  advertise: {
    kind: "texts",
    value: "ADDR",
    summary: "Addresses to tell other nodes where NAT or a container is in between; repeatable.",
    environment: "BLANKET_ADVERTISE",
    fallback: "those that it listens at",
  },
  mdns: {
    kind: "switch",
    summary: "Find nodes of the same cluster on the local network.",
    environment: "BLANKET_MDNS",
  },
  slots: {
    kind: "text",
    char: "n",
    value: "N",
    summary: "Tasks that run at once; 0 takes no work.",
    environment: "BLANKET_SLOTS",
    fallback: "one for each CPU",
  },
  tags: {
    kind: "text",
    char: "t",
    value: "TAGS",
    summary: "Tags beside those that are detected.",
    environment: "BLANKET_TAGS",
    fallback: "none",
  },
  types: {
    kind: "texts",
    value: "DIR",
    summary:
      "Task types, beside ./task-types and the shipped ones, which follow; repeatable, the first of a name wins.",
    environment: "BLANKET_TYPES",
    fallback: "none",
  },
  "tls-cert": {
    kind: "text",
    value: "FILE",
    summary: "Certificate for REST (PEM), which then speaks HTTPS alone.",
    environment: "BLANKET_TLS_CERT",
    fallback: "plain HTTP",
  },
  "tls-key": {
    kind: "text",
    value: "FILE",
    summary: "The certificate's key (PEM).",
    environment: "BLANKET_TLS_KEY",
  },
  "read-only": {
    kind: "switch",
    summary: "Let REST show everything and change nothing.",
    environment: "BLANKET_READ_ONLY",
  },
  insecure: {
    kind: "switch",
    summary: "Let other machines ask without an access token.",
    environment: "BLANKET_INSECURE",
  },
  "stop-tasks": {
    kind: "switch",
    summary: "End running tasks when the node stops; they outlive it otherwise.",
    environment: "BLANKET_STOP_TASKS",
  },
  config: {
    kind: "text",
    value: "FILE",
    summary: "A TOML file with any of these and more (docs/config.md); none is needed.",
    environment: "BLANKET_CONFIG",
    fallback: "the first blanket.toml in ., ~/.config/blanket and /etc/blanket",
  },
} as const satisfies FlagTable;

/** The same flags as a node reads them. */
export async function readNodeFlags(flags: GivenFlags<typeof nodeFlags>): Promise<NodeFlags> {
  return {
    ...flags,
    join: await readJoin(flags.join),
    secretFile: flags["secret-file"],
    tlsCert: flags["tls-cert"],
    tlsKey: flags["tls-key"],
    readOnly: flags["read-only"],
    stopTasks: flags["stop-tasks"],
  };
}

/** `-` stands for the words that stdin says, so that a token need not be an argument. */
async function readJoin(words: readonly string[] | undefined): Promise<typeof words> {
  if (words?.includes("-") !== true) return words;
  const said = (await readStdin()).split(/\s+/).filter((word) => word !== "");
  return words.flatMap((word) => (word === "-" ? said : [word]));
}
