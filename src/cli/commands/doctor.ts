import type { Client } from "../../client/client.ts";
import { isTooOld } from "../../core/features.ts";
import type { Finding } from "../../core/health/finding.ts";
import { tooOldFindings } from "../../present/health/builds.ts";
import { examine, readFacts } from "../../present/health/examine.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { explainDown } from "../doctor/explain-down.ts";
import { connectionFlags, type FlagTable, type GivenFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { readUserFields } from "../flags/user-fields.ts";
import { renderFindings, toResult } from "../present/findings.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured } from "../terminal/terminal.ts";

const doctorFlags = {
  driver: { kind: "text", value: "NAME", summary: "Run a small task with this driver." },
  "driver-option": {
    kind: "texts",
    value: "KEY=VALUE",
    summary: "An option for that task; repeatable.",
  },
  image: { kind: "text", value: "IMAGE", summary: "The image for that task." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Doctor extends Command {
  static override summary = "Check a node for problems.";
  static override description = [
    "Checks the Node.js version, the builds of all nodes, the keeper, GPUs, disk space, the open file limit, ports, local access, the isolation of people, clocks, task types, hooks, pools, schedules, the copies of data sets, notification channels, replication and stranded tasks. Each result is ok, note or bad. Exits with code 1 if any result is bad. Otherwise, the last line names the notes that need attention, such as a failing schedule or a disk that is filling up.",
    "If this machine's node is down, it shows any error in the node's configuration.",
    "With --driver, it instead runs one small task with that driver, and checks its start, the shared directory, locks, the environment, the status command and cancel. It waits while the job is queued.",
    "    bad   clocks   badger's clock is 4s behind rabbit's; sync both clocks with NTP\n    note  types    render cannot run here: the node lacks gpu",
  ].join("\n\n");
  static override examples = [
    "blanket doctor",
    "blanket doctor -u otter:8773",
    "blanket doctor --driver slurm --driver-option partition=short",
  ];
  static override flags = oclifFlags(doctorFlags);

  async run(): Promise<void> {
    const { flags } = await this.parse(Doctor);
    const findings = await findingsFor(flags).catch(async (error: unknown) => {
      throw await explainDown(error, process.env);
    });
    if (flags.json) await print(asJson(findings.map(toResult)));
    else await printColoured(renderFindings(findings, readScreen(process.env)));
    if (findings.some(({ severity }) => severity === "bad")) process.exitCode = 1;
  }
}

async function findingsFor(flags: GivenFlags<typeof doctorFlags>): Promise<readonly Finding[]> {
  const { driver } = flags;
  if (driver === undefined) {
    refuseFlags(flags, ["driver-option", "image"], "needs --driver NAME");
    return examineNode(connect(flags));
  }
  const { tryDriver } = await import("../doctor/try-driver.ts");
  const interrupt = new AbortController();
  process.once("SIGINT", () => interrupt.abort());
  const choice = { ...readUserFields(flags, Date.now()), driver };
  return tryDriver(connect(flags), choice, interrupt.signal);
}

/** A node that is too old cannot give the facts for the other checks. */
async function examineNode(client: Client): Promise<readonly Finding[]> {
  const nodes = await client.nodes();
  const own = nodes.find(({ evidence }) => evidence === "self");
  if (own !== undefined && isTooOld(own.features)) return tooOldFindings(nodes);
  return examine(await readFacts(client), Date.now());
}
