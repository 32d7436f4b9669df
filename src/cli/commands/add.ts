import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { openArchives } from "../install/archive.ts";
import { whyClockWrong, whyUnfit } from "../install/host-facts.ts";
import { archiveFlags, forEachHost, hostFlags, refuse } from "../install/hosts.ts";
import { unreachable } from "../install/reach.ts";
import type { Settings } from "../install/request.ts";

const withoutVariable = <T extends { environment: string }>({ environment: _name, ...flag }: T) =>
  flag;

const countedMsMax = 5_000;

const addFlags = {
  name: withoutVariable(nodeFlags.name),
  tags: withoutVariable(nodeFlags.tags),
  slots: withoutVariable(nodeFlags.slots),
  ...archiveFlags,
  ...hostFlags,
  ...connectionFlags,
} as const satisfies FlagTable;

export class Add extends Command {
  static override summary = "Install Blanket on machines over SSH, and join them.";
  static override description = [
    "Copies this installation to each host with your own ssh, starts it as a service, joins it to the cluster of the node that you call, and runs a test task on it. A host needs Linux with glibc 2.28, and no Node.js, root or internet access.",
    "A host that fails is left as it was, and does not stop the others; the exit code is then 1. Running the command again repairs a host or does nothing. See docs/install.md#over-ssh.",
  ].join("\n\n");
  static override usage = "add [USER@]HOST…";
  static override examples = [
    "blanket add otter badger",
    "blanket add root@gpu1 --system --tags gpu --slots 2",
    "blanket add pi@shed --archive release/blanket-0.4.0-linux-arm64.tar.gz",
  ];
  static override args = {
    host: wordArgument({ required: true, multiple: true, description: "A destination for ssh." }),
  };
  static override flags = oclifFlags(addFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Add);
    if (args.host.length > 1) refuseFlags(flags, ["name"], "names one node; add each on its own");
    const [archives, client] = [await openArchives(flags.archive), connect(flags)];
    const [{ token }, nodes] = [await client.joinToken(), await client.nodes()];
    const names = nodes.flatMap(({ name, state }) => (state === "alive" ? name : []));
    const request = { action: "add", token, names, settings: settingsOf(flags) } as const;
    await forEachHost(args.host, flags, "together", async (session, facts, note) => {
      refuse(whyUnfit(facts), whyClockWrong(facts));
      const load = archives.find(facts.arch);
      const { current, prefix, isSystem } = facts;
      if (flags["dry-run"]) {
        const kind = isSystem ? "system" : "user";
        const plan = current ? `check and repair ${current}` : `install a ${kind} service`;
        return { result: "planned", text: `would ${plan} in ${prefix}` };
      }
      const archive = await load();
      const keepsVersion = current !== "" && current !== archive.version;
      if (keepsVersion)
        note(`it keeps ${current}; \`blanket upgrade\` installs ${archive.version}.`);
      const outcome = await session.run(request, facts, keepsVersion ? undefined : archive);
      await untilCounted(client, outcome.node);
      const blocked = outcome.addresses && (await unreachable(outcome.addresses));
      if (blocked)
        note(
          `this machine cannot connect to ${blocked}. The node dials out, but other such nodes reach it only through a relay; open that port in its firewall.`,
        );
      return outcome;
    });
  }
}

/** The node that we call lets a new one vote only when it has heard that it is in sync. */
async function untilCounted(client: Client, name: string | undefined): Promise<void> {
  async function isCounted() {
    const nodes = await client.nodes().catch(() => []);
    const node = nodes.find((each) => each.name === name && each.state === "alive");
    return node && !node.syncing && (node.clockOffsetMs !== null || node.evidence === "self");
  }
  await until(isCounted, { timeoutMs: countedMsMax });
}

/** The host checks the values, as it would those of its config file. */
function settingsOf({ name, tags, slots }: GivenFlags<typeof addFlags>): Settings {
  return {
    ...(name !== undefined && { name }),
    ...(tags !== undefined && { tags: readList(tags) }),
    ...(slots !== undefined && { slots: /^\d+$/.test(slots) ? Number(slots) : slots }),
  };
}
