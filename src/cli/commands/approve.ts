import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { lastAnswered } from "../groups/approvals.ts";
import { shortId } from "../present/short-id.ts";
import { resolveRun } from "../schedule/find.ts";
import { print } from "../terminal/terminal.ts";

export class Approve extends Command {
  static override summary = "Let a step that waits for approval start.";
  static override description =
    "A workflow's step with `approve` waits for a person. `blanket show` has its question, and afterwards the token that answered it. A restricted token cannot answer.";
  static override examples = ["blanket approve 0e4f", "blanket approve release deploy"];
  static override args = {
    id: wordArgument({
      required: true,
      description:
        "Task id, or a unique prefix, name or key. Of several tasks with one name, it takes the only unfinished one. A schedule's name means its newest run, and `last` is your newest task.",
    }),
    step: wordArgument({
      description:
        "The step, or its path in a nested workflow, such as site/2/deploy. Optional if only one step waits.",
    }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  protected readonly answer: "approve" | "reject" = "approve";

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Approve);
    const client = connect(flags);
    const id = await resolveRun(client, args.id, "change");
    const run = await client.answerStep(id, this.answer, args.step);
    if (flags.json) return print(asJson(run));
    const verb = this.answer === "approve" ? "approved" : "rejected";
    // The answer is stored, so a failure to look up the step must not fail the command.
    const { path, top } = await lastAnswered(client, id, run).catch(() => ({
      path: args.step,
      top: run,
    }));
    await print(
      `${verb} ${harmless(path ?? "the waiting step")} (blanket show ${shortId(top.id)})\n`,
    );
  }
}
