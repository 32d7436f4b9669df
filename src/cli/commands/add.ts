import { isIPv6 } from "node:net";

import { defaultUrl } from "../../client/base-url.ts";
import type { Client } from "../../client/client.ts";
import type { ConfigView } from "../../contract/config/config.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { isLoopback } from "../../core/membership/addresses.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { logIn } from "../connect/log-in.ts";
import { connectionFlags, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readList, refuseFlags, usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { addWork, withVoterAdvice, type Wish } from "../install/add-hosts.ts";
import { type Archives, openArchives } from "../install/archive.ts";
import { archiveFlags, forEachHost, hostFlags, readHosts } from "../install/hosts.ts";
import { failure } from "../install/request.ts";
import { say } from "../terminal/terminal.ts";

const withoutVariable = <T extends { environment: string }>({ environment: _name, ...flag }: T) =>
  flag;

const addFlags = {
  self: {
    kind: "switch",
    summary: "Also make this machine's node a service, with its data, settings and running tasks.",
  },
  new: { kind: "switch", summary: "Found a cluster on the hosts, and log in to it over ssh." },
  name: withoutVariable(nodeFlags.name),
  tags: withoutVariable(nodeFlags.tags),
  slots: withoutVariable(nodeFlags.slots),
  sleeps: withoutVariable(nodeFlags.sleeps),
  "no-sleeps": { kind: "switch", summary: "Undo --sleeps: the machine stays on, and votes." },
  "wake-on-lan": withoutVariable(nodeFlags["wake-on-lan"]),
  "no-wake-on-lan": { kind: "switch", summary: "Undo --wake-on-lan. The machine still sleeps." },
  accounts: {
    kind: "text",
    value: "NAMES",
    summary:
      "With --system: run the tasks of these users and @groups as themselves, and keep their work private.",
  },
  prefix: {
    kind: "text",
    value: "DIR",
    summary: "Put the program and the data in this directory of each host, such as a local disk.",
    fallback: "below ~/.local",
  },
  ...archiveFlags,
  ...hostFlags,
  ...connectionFlags,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof addFlags>;
type Hosts = ReturnType<typeof readHosts>;

export class Add extends Command {
  static override summary = "Install Blanket on machines over SSH, and join them.";
  static override description = [
    "Copies this installation to each host with your own ssh, starts it as a service, joins it to the cluster of the node that you call, and runs a test task on it. A host needs Linux with glibc 2.28, and no Node.js, root or internet access.",
    "A host that fails is left as it was, and does not stop the others; the exit code is then 1. Running the command again repairs a host or does nothing. It also lets a removed machine join again. See docs/install.md#over-ssh.",
  ].join("\n\n");
  static override usage = "add [--self | --new] [USER@]HOST…";
  static override examples = [
    "blanket add --self otter badger",
    "blanket add --new otter badger mole",
    "blanket add --sleeps --wake-on-lan desktop",
    "blanket add root@gpu1 --system --tags gpu --slots 2",
    "blanket add --new --system --accounts @lab root@otter root@badger",
    "blanket add pi@shed --archive release/blanket-0.6.0-linux-arm64.tar.gz",
  ];
  static override args = {
    host: wordArgument({ multiple: true, description: "A destination for ssh." }),
  };
  static override flags = oclifFlags(addFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Add);
    const hosts = readHosts(args.host);
    checkFlags(flags, hosts);
    const archives = await openArchives(flags.archive);
    if (flags.new) return found(archives, hosts, flags);
    const client = connect(flags);
    await withVoterAdvice(client, async () => {
      const isUp = !flags.self || (await addSelf(archives, client, flags));
      if (hosts.length === 0) return;
      const work = await addWork(archives, isUp ? client : undefined, wishOf(flags));
      await forEachHost(hosts, flags, "together", work);
    });
    if (!flags.self) await suggestSelf(client).catch(() => undefined);
  }
}

function checkFlags(flags: Flags, hosts: Hosts): void {
  const { self, prefix } = flags;
  if (flags.new)
    refuseFlags(flags, ["self", "url", "port", "context"], "does not go together with --new");
  if (hosts.length === 0 && !self)
    throw usage("name a host, as in `blanket add otter`, or pass --self for this machine.");
  if (hosts.length > (self ? 0 : 1))
    refuseFlags(flags, ["name"], "names one node; add each on its own");
  if (flags.sleeps) refuseFlags(flags, ["no-sleeps"], "does not go together with --sleeps");
  if (flags["wake-on-lan"])
    refuseFlags(flags, ["no-sleeps", "no-wake-on-lan"], "does not go together with --wake-on-lan");
  if (!flags.system)
    refuseFlags(flags, ["accounts"], "needs --system, because the node runs as root");
  if (flags.accounts !== undefined && readList(flags.accounts).length === 0)
    throw invalidFlag("--accounts", flags.accounts, "name users or groups, such as @lab,visitor");
  if (prefix !== undefined && !/^~?\/\P{Cc}+$/u.test(prefix))
    throw invalidFlag("--prefix", prefix, "use an absolute path, such as /scratch/blanket");
}

/** The host checks the settings, as it would those of its config file. */
function wishOf(flags: Flags): Wish {
  const { name, tags, slots, accounts, prefix, "dry-run": isDryRun = false } = flags;
  const settings = {
    ...(name !== undefined && { name }),
    ...(tags !== undefined && { tags: readList(tags) }),
    ...(accounts !== undefined && { accounts: readList(accounts) }),
    ...(slots !== undefined && { slots: /^\d+$/.test(slots) ? Number(slots) : slots }),
    ...sleepSettings(flags),
  };
  return { settings, isPrefixChosen: prefix !== undefined, isDryRun };
}

function sleepSettings(flags: Flags): Wish["settings"] {
  if (flags["wake-on-lan"]) return { sleeps: true, wake_on_lan: true };
  if (flags["no-sleeps"]) return { sleeps: null, wake_on_lan: null };
  return {
    ...(flags.sleeps && { sleeps: true }),
    ...(flags["no-wake-on-lan"] && { wake_on_lan: null }),
  };
}

/** Starts a node here if none is running. Returns false if there still is none. */
async function addSelf(archives: Archives, client: Client, flags: Flags): Promise<boolean> {
  const config = isLocal(client) ? client.config() : undefined;
  const called = (await config?.catch(undefinedIf("NODE_UNREACHABLE"))) as ConfigView | undefined;
  const isUp = called !== undefined || !isLocal(client);
  const work = await addWork(archives, isUp ? client : undefined, { ...wishOf(flags), called });
  await forEachHost([{ host: undefined }], flags, "together", work);
  return isUp || !flags["dry-run"];
}

async function suggestSelf(client: Client): Promise<void> {
  const self = (await client.nodes()).find(({ evidence }) => evidence === "self");
  // A unit from `service install` sets that key.
  if (!self || self.installation || !isLocal(client) || (await client.config())["cgroupDelegated"])
    return;
  say(
    `${self.name} will not start again after a reboot; \`blanket add --self\` makes it a service.`,
  );
}

function isLocal({ url }: Client): boolean {
  const { protocol, hostname } = new URL(url);
  const host = hostname.replaceAll(/[[\]]/g, "");
  return protocol !== "ssh:" && (host === "localhost" || isLoopback(host));
}

/** The first host founds the cluster, and the others join through it. */
async function found(archives: Archives, hosts: Hosts, flags: Flags): Promise<void> {
  const urls: string[] = [];
  async function addAll(some: Hosts, client: Client | undefined): Promise<void> {
    const work = await addWork(archives, client, wishOf(flags));
    await forEachHost(some, flags, "together", async (session, facts, note, each) => {
      const outcome = await work(session, facts, note, each);
      urls.push(sshUrl(each.host, outcome.port));
      return outcome;
    });
  }
  if (flags["dry-run"]) return addAll(hosts, undefined);
  if (flags.ssh !== undefined) process.env["BLANKET_SSH"] = flags.ssh;
  await addAll(hosts.slice(0, 1), undefined);
  const founder = connect({ ...flags, url: urls[0] });
  const others = withVoterAdvice(founder, () => addAll(hosts.slice(1), founder));
  // Also if a host has failed, because the cluster exists.
  await others.catch(() => undefined);
  const addresses = urls.join(",");
  const greeting = await logIn(addresses, {}).catch((error: unknown) => {
    if (!(error instanceof BlanketError)) throw error;
    throw failure(`the cluster runs, but \`blanket login ${addresses}\` failed: ${error.message}`);
  });
  say(greeting);
  if (flags.ssh !== undefined) say("For later commands, set BLANKET_SSH to the value of --ssh.");
  await others;
}

function sshUrl(destination: string, port: number | undefined): string {
  const [, user = "", host = ""] = /^(?:ssh:\/\/)?(.*@)?(.*)$/.exec(destination) ?? [];
  const path = port === undefined || String(port) === new URL(defaultUrl).port ? "" : `/${port}`;
  return `ssh://${user}${isIPv6(host) ? `[${host}]` : host}${path}`;
}
