import type { NodeFlags } from "../../contract/config/config.ts";
import { readStdin } from "../terminal/terminal.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";

/** Shared by `blanket node` and `blanket config`. */
export const nodeFlags = {
  data: {
    kind: "text",
    value: "DIR",
    summary: "Data directory.",
    environment: "BLANKET_DATA",
    fallback: "$XDG_DATA_HOME/blanket or ~/.local/share/blanket",
  },
  http: {
    kind: "text",
    value: "HOST:PORT",
    summary:
      "Address of the REST API. A bare port listens on 127.0.0.1, and port 0 picks a free port.",
    environment: "BLANKET_HTTP",
    fallback: "127.0.0.1:8773",
  },
  name: {
    kind: "text",
    value: "NAME",
    summary: "Node name.",
    environment: "BLANKET_NAME",
    fallback: "the short host name",
  },
  join: {
    kind: "texts",
    value: "TOKEN|ADDR|@FILE|-",
    summary: "Join a cluster by token or by a member's address; repeatable.",
    environment: "BLANKET_JOIN",
    fallback: "a new node creates its own cluster",
  },
  "secret-file": {
    kind: "text",
    value: "FILE",
    summary:
      "File with the cluster secret, for --join HOST:PORT. You can also put the secret itself in $BLANKET_SECRET.",
    environment: "BLANKET_SECRET_FILE",
    fallback: "the secret in the data directory",
  },
  listen: {
    kind: "texts",
    value: "ADDR",
    summary: "Address to listen on for other nodes; repeatable.",
    environment: "BLANKET_LISTEN",
    fallback: "port 8774 on IPv4 and IPv6",
  },
  advertise: {
    kind: "texts",
    value: "ADDR",
    summary:
      "Address that other nodes should dial if this node is behind NAT or in a container; repeatable.",
    environment: "BLANKET_ADVERTISE",
    fallback: "the listen addresses",
  },
  mdns: {
    kind: "switch",
    summary: "Discover nodes of the same cluster on the local network.",
    environment: "BLANKET_MDNS",
  },
  slots: {
    kind: "text",
    char: "n",
    value: "N",
    summary:
      "Number of tasks to run at once. With 0, the node runs no tasks. auto or auto:MIN-MAX follows the machine's load.",
    environment: "BLANKET_SLOTS",
    fallback: "the number of CPUs, plus one for each GPU",
  },
  tags: {
    kind: "texts",
    char: "t",
    value: "TAGS",
    summary: "Comma-separated tags to add to the detected ones.",
    environment: "BLANKET_TAGS",
    fallback: "none",
  },
  types: {
    kind: "texts",
    value: "DIR",
    summary:
      "Directory of task types; repeatable. Searched in order, before ./task-types and the built-in types.",
    environment: "BLANKET_TYPES",
    fallback: "none",
  },
  apply: {
    kind: "text",
    value: "DIR",
    summary:
      "Apply the task types in this directory to the cluster, at startup and when they change.",
    environment: "BLANKET_APPLY",
    fallback: "none",
  },
  "tls-cert": {
    kind: "text",
    value: "FILE",
    summary: "TLS certificate (PEM). With it, the REST API serves only HTTPS.",
    environment: "BLANKET_TLS_CERT",
    fallback: "plain HTTP",
  },
  "tls-key": {
    kind: "text",
    value: "FILE",
    summary: "Private key for the TLS certificate (PEM).",
    environment: "BLANKET_TLS_KEY",
  },
  "read-only": {
    kind: "switch",
    summary: "Reject REST requests that change anything.",
    environment: "BLANKET_READ_ONLY",
  },
  insecure: {
    kind: "switch",
    summary: "Accept requests from other machines without an access token.",
    environment: "BLANKET_INSECURE",
  },
  sleeps: {
    kind: "switch",
    summary: "The machine may be off at any time, so only its own tasks depend on it.",
    environment: "BLANKET_SLEEPS",
  },
  "wake-on-lan": {
    kind: "switch",
    summary: "Other nodes wake the machine for waiting tasks. Implies --sleeps.",
    environment: "BLANKET_WAKE_ON_LAN",
  },
  "stop-tasks": {
    kind: "switch",
    summary: "Stop running tasks when the node stops. By default they keep running.",
    environment: "BLANKET_STOP_TASKS",
  },
  config: {
    kind: "text",
    value: "FILE",
    summary: "TOML config file; see docs/config.md.",
    environment: "BLANKET_CONFIG",
    fallback:
      "the first blanket.toml found in the current directory, ~/.config/blanket or /etc/blanket",
  },
} as const satisfies FlagTable;

export async function readNodeFlags(flags: GivenFlags<typeof nodeFlags>): Promise<NodeFlags> {
  return {
    ...flags,
    join: await readJoin(flags.join),
    tags: flags.tags?.join(","),
    secretFile: flags["secret-file"],
    tlsCert: flags["tls-cert"],
    tlsKey: flags["tls-key"],
    readOnly: flags["read-only"],
    wakeOnLan: flags["wake-on-lan"],
    stopTasks: flags["stop-tasks"],
  };
}

/** `-` reads from stdin, which keeps the token off the command line. */
async function readJoin(words: readonly string[] | undefined): Promise<typeof words> {
  if (words?.includes("-") !== true) return words;
  const said = (await readStdin()).split(/\s+/).filter((word) => word !== "");
  return words.flatMap((word) => (word === "-" ? said : [word]));
}
