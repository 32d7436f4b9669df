import { isOlder } from "../../config/installed.ts";
import { machineKey, shortName, thisMachine } from "../../config/machine.ts";
import { foreverFeature, supports } from "../../core/features.ts";
import { buildName } from "../../core/membership/build.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { version } from "../../core/version.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { readDurationFlag } from "../flags/read-time.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { type Archive, type Archives, openArchives } from "../install/archive.ts";
import { type HostFacts, whyUnfit } from "../install/host-facts.ts";
import {
  archiveFlags,
  forEachHost,
  type Host,
  hostFlags,
  labelOf,
  readHosts,
  refuse,
} from "../install/hosts.ts";
import {
  absence,
  failure,
  type Note,
  type Outcome,
  type Upgrade as UpgradeRequest,
} from "../install/request.ts";
import {
  isReleaseTooOld,
  tooOldText,
  whyClusterTooOld,
  whyTooOldToReturn,
} from "../install/too-old.ts";
import { type Planned, planUpgrade } from "../install/upgrade-plan.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { confirm, say } from "../terminal/terminal.ts";

const aboutLeases =
  'Tasks keep running. One with on_lost = "rerun" restarts if its lease runs out, after its node has been away for 15 s.';
const aboutUnmanaged = "`blanket add --self` on its machine makes a node a managed service";

const upgradeFlags = {
  self: { kind: "switch", summary: "Upgrade this machine without ssh, after the named hosts." },
  rollback: { kind: "switch", summary: "Return to the version before the last upgrade." },
  watch: {
    kind: "text",
    value: "DURATION",
    summary: "How long each node must stay up before the next one is upgraded.",
    fallback: "20s",
  },
  force: {
    kind: "switch",
    summary: "Also restart a node while another is down, or if that stops its tasks.",
  },
  yes: { kind: "switch", char: "y", summary: "Do not ask." },
  ...archiveFlags,
  ...hostFlags,
  ...connectionFlags,
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof upgradeFlags>;

export class Upgrade extends Command {
  static override summary = "Bring machines to this version over SSH, one at a time.";
  static override description = [
    "Restarts the node of each host with this version, while its tasks keep running. It goes on to the next host when the node is in sync, has run a test task and has stayed up for a while, so a cluster of three or more keeps working. The hosts must have been set up with `blanket add`.",
    "Without hosts, it shows a plan for the whole cluster of the node that you call, and asks. It exits with code 1 if a node remains on another build, except for a machine that sleeps and is off, which it skips.",
    "It refuses a cluster in which a running node is too old for this release; see docs/install.md#from-a-release-before-050.",
    "If the new version fails, the old one is put back and the command stops with exit code 1. See docs/install.md#upgrade.",
  ].join("\n\n");
  static override usage = "upgrade [--self] [[USER@]HOST…]";
  static override examples = [
    "blanket upgrade",
    "blanket upgrade otter --dry-run",
    "blanket upgrade --rollback",
  ];
  static override args = {
    host: wordArgument({
      multiple: true,
      description: "A destination for ssh. Omit it for the whole cluster.",
    }),
  };
  static override flags = oclifFlags(upgradeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Upgrade);
    if (flags.rollback) refuseFlags(flags, ["archive"], "does not go together with --rollback");
    const watchMs =
      flags.watch === undefined ? undefined : readDurationFlag("--watch", flags.watch);
    const named = [...readHosts(args.host), ...(flags.self ? [{ host: undefined }] : [])];
    const archives = await openArchives(flags.archive);
    const hosts = named.length > 0 ? named : await agreeOnPlan(archives, flags);
    const outcomes = await upgradeAll(hosts, archives, flags, watchMs);
    refuse(
      hosts.every((each: Host) => each.isAsleep) && "no host was changed, because all are asleep.",
      outcomes.length === 0 && `no host was upgraded; ${aboutUnmanaged}.`,
    );
    const { others: all = [], asleep = [] } = outcomes.at(-1) ?? {};
    if (asleep.length > 0)
      say(harmless(`Asleep, and still on another build: ${asleep.join(", ")}.`));
    const others = all.filter((each) => !asleep.includes(each));
    if (others.length === 0) return;
    const text = harmless(`on another build: ${others.join(", ")}`);
    if (named.length === 0) throw failure(`still ${text}. Upgrade by hand what is not managed.`);
    say(`Still ${text}. \`blanket upgrade\` without hosts does the whole cluster.`);
  }
}

const aboutOldTasks =
  "New tasks stay until `blanket rm`. Tasks from before the upgrade still expire, by default 7 days after they end, and `blanket show` gives the date. To keep their files, run `blanket get TASK DIR` or `blanket export DIR`.";

function letsTasksExpire({ release }: HostFacts): boolean {
  return !supports({ requires: [foreverFeature] }, release?.features);
}

function pointToChangelog(nodes: readonly NodeView[]): void {
  if (nodes.every((node) => node.version === version)) return;
  say(`First read "Upgrading to ${version}" in docs/changelog.md.`);
}

/** @throws INSTALL_FAILED if there is nothing to do, COMMAND_INVALID if the user declines */
async function agreeOnPlan(archives: Archives, flags: Flags): Promise<readonly Planned[]> {
  const machine = thisMachine();
  const here = { key: machineKey(machine), name: shortName(machine.name) };
  const nodes = await connect(flags).nodes();
  const { visits, unmanaged } = planUpgrade(nodes, here, flags.rollback === true);
  refuse(flags.rollback ? whyNoRollbackPlan(visits) : whyNoUpgradePlan(visits, nodes));
  if (!flags.rollback) pointToChangelog(nodes);
  const rows: string[][] = [];
  for (const each of visits.filter(({ isAsleep }) => !isAsleep)) {
    const { name, build, installation } = each.node;
    const goal = flags.rollback
      ? installation?.previous
      : (await archives.find(build?.arch ?? archives.arch)()).version;
    rows.push([name, labelOf(each), buildName(each.node), goal ?? ""]);
  }
  const count = rows.filter(([, , from, to]) => from !== to).length;
  for (const each of visits.filter(({ isAsleep }) => isAsleep))
    rows.push([each.node.name, labelOf(each), buildName(each.node), "(asleep)"]);
  rows.push(...unmanaged.map((node) => [node.name, "(not managed)", buildName(node), "-"]));
  say(renderTable(["NODE", "HOST", "FROM", "TO"], rows, readScreen(process.env)).trimEnd());
  if (unmanaged.length > 0) say(`${aboutUnmanaged}.`);
  const verb = flags.rollback ? "Roll back" : "Upgrade";
  if (count > 0 && !flags.yes && !flags["dry-run"])
    await confirm(`${verb} ${counted(count, "host")}?`);
  return visits;
}

function whyNoUpgradePlan(visits: readonly Planned[], nodes: readonly NodeView[]) {
  const none = `no node was installed by \`blanket add\`; ${aboutUnmanaged}.`;
  return whyClusterTooOld(nodes) ?? (visits.length === 0 && none);
}

function whyNoRollbackPlan(visits: readonly Planned[]): string | undefined {
  if (visits.length === 0) return "no node has a previous version to return to.";
  return visits.map(({ node }) => whyTooOldToReturn(node.installation?.previous)).find(Boolean);
}

async function upgradeAll(
  hosts: readonly (Host & Partial<Planned>)[],
  archives: Archives,
  flags: Flags,
  watchMs: number | undefined,
): Promise<readonly Outcome[]> {
  const {
    force: isForced = false,
    rollback: isRollback = false,
    "dry-run": isDryRun = false,
  } = flags;
  const outcomes: Outcome[] = [];
  let mayAsk = process.stdin.isTTY && !flags.yes && !isDryRun;
  await forEachHost(hosts, flags, "inTurn", async (session, facts, note, { host, node }) => {
    const advice = host === undefined ? "`blanket add --self`" : "that instead";
    if (facts.current === "")
      throw absence(`\`blanket add\` has not installed Blanket for this user; run ${advice}.`);
    refuse(isRollback ? whyNoRollback(facts) : whyUnfit(facts));
    const archive = isRollback ? undefined : await archives.find(facts.arch)();
    if (archive && noteIfOlder(archive, facts, note) && mayAsk) {
      await confirm("Go back to it?");
      mayAsk = false;
    }
    if (outcomes.length === 0) say(aboutLeases);
    if (outcomes.length === 0 && archive && letsTasksExpire(facts)) say(aboutOldTasks);
    const earlier = outcomes.flatMap(({ upgraded }) => upgraded ?? []);
    const request = { isForced, isDryRun, isRollback, watchMs, earlier, nodeId: node?.id };
    const obstacle = isReleaseTooOld(facts.release) ? await findObstacle(flags) : undefined;
    const outcome = await session.run({ action: "upgrade", ...request, obstacle }, facts, archive);
    outcomes.push(outcome);
    return outcome;
  });
  return outcomes;
}

function whyNoRollback({ current, release, previous }: HostFacts): string | undefined {
  if (!isReleaseTooOld(release)) return whyTooOldToReturn(previous);
  return `it has ${current}, which is ${tooOldText}, and cannot go back any further.`;
}

/** The node that we call may be stopped too, or belong to another cluster than the named hosts. */
async function findObstacle(flags: Flags): Promise<UpgradeRequest["obstacle"]> {
  const nodes = await connect(flags)
    .nodes()
    .catch(() => []);
  const text = whyClusterTooOld(nodes);
  return text === undefined ? undefined : { nodeIds: nodes.map(({ id }) => id), text };
}

function noteIfOlder(archive: Archive, { current, release }: HostFacts, note: Note): boolean {
  if (release === undefined || !isOlder(archive.release, release)) return false;
  note(`${archive.version} is older than the installed ${current}.`);
  return true;
}
