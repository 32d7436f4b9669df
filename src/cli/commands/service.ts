import { homedir, userInfo } from "node:os";

import { lingers } from "../../config/logind.ts";
import { orUndefined } from "../../core/errors.ts";
import { Command } from "../command.ts";
import type { FlagTable } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { assertHasNode, assertLinux } from "../install/node-support.ts";
import { enableLingering, keepSharedMemory } from "../service/logout.ts";
import { planService, type ServicePlan } from "../service/plan-service.ts";
import { renderUnit, stateDirectory } from "../service/unit-file.ts";
import { writeUnit, type UnitChange } from "../service/write-unit.ts";
import { print, say } from "../terminal/terminal.ts";

const serviceFlags = {
  user: {
    kind: "switch",
    summary: "Install a service for the current user, which does not need root.",
  },
  print: { kind: "switch", summary: "Print the unit instead of writing it." },
  force: { kind: "switch", summary: "Replace an existing unit that has different contents." },
  "run-as": {
    kind: "text",
    value: "USER",
    summary: "Account that runs the system service and its tasks.",
    fallback:
      "the owner of this installation, or blanket if that is root; root if task_user is set",
  },
  data: {
    ...nodeFlags.data,
    fallback: `${stateDirectory}/data, or with --user the default of \`blanket node\``,
  },
  config: nodeFlags.config,
} as const satisfies FlagTable;

export class Service extends Command {
  static override summary = "Install a systemd service that runs a node.";
  static override description = [
    "Writes the unit for this installation to /etc/systemd/system/blanket.service, or with --user to ~/.config/systemd/user/blanket.service. It prints the commands that start the service. If a logout would harm tasks, it sets RemoveIPC=no for logind, or with --user turns on lingering, and says so.",
    "The unit records the data directory, the config file, your current PATH, and other variables that the node uses, such as GPU masks and proxies. Put all other node settings in the config file. See docs/install.md#as-a-systemd-service.",
  ].join("\n\n");
  static override usage = "service install";
  static override examples = [
    "blanket service install",
    "blanket service install --user",
    "blanket service install --print --run-as ci --data /srv/blanket",
  ];
  static override args = {
    install: wordArgument({ required: true, description: "The only action." }),
  };
  static override flags = oclifFlags(serviceFlags);

  async run(): Promise<void> {
    assertHasNode(this.id);
    const { args, flags } = await this.parse(Service);
    // What `add`, `upgrade` and `uninstall` run on a host.
    if (args.install === "setup") return (await import("../install/on-host/setup.ts")).setUp();
    if (args.install !== "install") throw invalidFlag("the action", args.install, "use install");
    const { data, config, "run-as": runAs } = flags;
    const isUser = flags.user;
    if (isUser) refuseFlags(flags, ["run-as"], "does not apply to a --user service");
    assertLinux();
    const plan = await planService({ isUser, runAs, data, config }, process.env);
    const unit = renderUnit(plan.service);
    for (const warning of plan.warnings) say(`blanket: warning: ${warning}`);
    if (flags.print) return print(unit);
    const change = writeUnit(plan.unitPath, unit, flags.force);
    await protectFromLogout(plan);
    return print(nextSteps(plan, change));
  }
}

async function protectFromLogout(plan: ServicePlan): Promise<void> {
  if (plan.service.account === undefined) {
    const change = homeOwner() && (await enableLingering());
    if (change) say(`blanket: ${change} \`loginctl disable-linger\` undoes that.`);
    return;
  }
  const { change, warning } = await keepSharedMemory(plan);
  if (change) say(`blanket: ${change} Delete that file when you remove the service.`);
  if (warning) say(`blanket: warning: ${warning}`);
}

/** Undefined if HOME is not the caller's home, whose units their service manager reads. */
function homeOwner(): string | undefined {
  const user = orUndefined(() => userInfo());
  return user?.homedir === homedir() ? user.username : undefined;
}

function nextSteps(plan: ServicePlan, change: UnitChange) {
  const { service, unitPath, isAccountMissing } = plan;
  const isUser = service.account === undefined;
  const systemctl = isUser ? "systemctl --user" : "systemctl";
  const commands = [
    ...(isAccountMissing
      ? [`useradd --system --home-dir ${stateDirectory} ${service.account}`]
      : []),
    `${systemctl} daemon-reload`,
    `${systemctl} enable --now blanket`,
    ...(change === "replaced" ? [`${systemctl} restart blanket`] : []),
  ];
  const done = change === "unchanged" ? `${unitPath} is up to date.` : `Wrote ${unitPath}.`;
  const owner = homeOwner();
  const needsLingering = isUser && (owner === undefined || !lingers(owner));
  const lingering =
    "\nTo start it at boot and keep it running after you log out, enable lingering:\n\n    loginctl enable-linger\n";
  const indented = commands.map((command) => `    ${command}\n`).join("");
  return `${done} To start the service, run:\n\n${indented}${needsLingering ? lingering : ""}`;
}
