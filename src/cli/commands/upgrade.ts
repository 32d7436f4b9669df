import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { openArchives } from "../install/archive.ts";
import { whyUnfit } from "../install/host-facts.ts";
import { archiveFlags, forEachHost, hostFlags, refuse } from "../install/hosts.ts";
import { say } from "../terminal/terminal.ts";

const aboutLeases =
  'Tasks keep running. One with on_lost = "rerun" restarts if its lease runs out, after its node has been away for 15 s.';

export class Upgrade extends Command {
  static override summary = "Bring machines to this version over SSH, one at a time.";
  static override description = [
    "Restarts the node of each host with this version, while its tasks keep running. It goes on to the next host when the node is ready and in sync, so a cluster of three or more keeps working. The hosts must have been set up with `blanket add`.",
    "If the new version does not start, the old one is put back and the command stops with exit code 1. See docs/install.md#upgrade.",
  ].join("\n\n");
  static override usage = "upgrade [USER@]HOST…";
  static override examples = ["blanket upgrade otter badger", "blanket upgrade otter --dry-run"];
  static override args = {
    host: wordArgument({ required: true, multiple: true, description: "A destination for ssh." }),
  };
  static override flags = oclifFlags({
    force: {
      kind: "switch",
      summary: "Also restart a node while another is down, or if that stops its tasks.",
    },
    ...archiveFlags,
    ...hostFlags,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Upgrade);
    const archives = await openArchives(flags.archive);
    const isDryRun = flags["dry-run"];
    let isTold = false;
    await forEachHost(args.host, flags, "inTurn", async (session, facts) => {
      const absent = "`blanket add` has not installed Blanket for this user; run that instead.";
      refuse(facts.current === "" && absent, whyUnfit(facts));
      const load = archives.find(facts.arch);
      if (!isTold) say(aboutLeases);
      isTold = true;
      const request = { action: "upgrade", isForced: flags.force, isDryRun } as const;
      return session.run(request, facts, isDryRun ? undefined : await load());
    });
  }
}
