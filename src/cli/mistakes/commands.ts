/** Mistakes in the name of a command, and in where its flags stand. */
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { aliases } from "../command-aliases.ts";
import { commands } from "../command-table.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { argumentsOf, knownFlags, readWords } from "../flags/read-words.ts";

/** What people know from other tools, or expect to be a command. */
const synonyms: readonly (readonly [theirs: RegExp, ours: string])[] = [
  [/^(?:stop|abort|scancel|qdel)$/, "cancel"],
  [/^kill$/, "cancel or signal"],
  [/^status$/, "show or ps"],
  [/^(?:describe|inspect|info)$/, "show"],
  [/^(?:list|jobs|tasks|queue|history|squeue|qstat|sacct)$/, "ps"],
  [/^(?:nodes|sinfo)$/, "`blanket ls nodes`"],
  [/^(?:types|workers)$/, "`blanket ls $&`"],
  [/^(?:delete|remove|clean|prune)$/, "rm"],
  [/^(?:start|serve|server|daemon)$/, "node"],
  [/^(?:sbatch|srun|qsub|enqueue)$/, "run"],
  [/^(?:tail|follow|output)$/, "logs"],
  [/^(?:cp|download|fetch)$/, "get"],
  [/^(?:rerun|restart|requeue)$/, "retry"],
  [/^(?:cron|crontab)$/, "schedule"],
  [/^(?:ssh|sh|bash)$/, "shell"],
  [/^join$/, "add, or `blanket node --join TOKEN`"],
  [/^(?:ui|dashboard)$/, "web or top"],
];

export function unknownCommand(id: string): BlanketError {
  const synonym = synonyms.find(([theirs]) => theirs.test(id));
  const close =
    synonym === undefined
      ? didYouMean(id, ["help", ...Object.keys(commands), ...Object.keys(aliases)])
      : id.replace(...synonym);
  const advice =
    close === undefined
      ? "run `blanket help` to list the commands, or `blanket run -- COMMAND` to run your own."
      : `did you mean ${close}?`;
  return new BlanketError("COMMAND_INVALID", `unknown command ${id}; ${advice}`, { command: id });
}

/** Refuses a line that starts with a flag if it is not meant for `blanket node`. */
export function checkLeadingFlags(argv: readonly string[]): void {
  const words = readWords(knownFlags({ ...connectionFlags, ...nodeFlags }), argv);
  const command = argumentsOf(words).find((word) => Object.hasOwn(commands, word));
  if (command !== undefined) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `put the command first, as in \`blanket ${command} FLAGS\`; only -u, -p, --context, --token and --ca may come before it.`,
    );
  }
  const [first] = words;
  if (first?.kind === "unknown") {
    const names = ["version", "help", ...Object.keys(nodeFlags)].map((name) => `--${name}`);
    const close = first.text === "-V" ? "--version" : didYouMean(first.text, names);
    const advice = close === undefined ? "see `blanket --help`." : `did you mean ${close}?`;
    throw new BlanketError("COMMAND_INVALID", `\`blanket\` has no flag ${first.text}; ${advice}`);
  }
  if (first?.kind === "flag" && Object.hasOwn(connectionFlags, first.flag.name)) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${first.typed} needs a value and a command, as in \`blanket ${first.typed} ${first.flag.value} ps\`; to start a node on another port, use \`blanket node --http PORT\`.`,
    );
  }
}
