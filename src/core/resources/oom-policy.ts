/**
 * What happens to the rest of a task when one of its processes is killed for lack of memory. The
 * words are those of systemd's `OOMPolicy`.
 */
export const oomPolicies = ["kill", "continue"] as const;
export type OomPolicy = (typeof oomPolicies)[number];

interface Options {
  readonly oomPolicy?: OomPolicy;
  readonly interactive?: boolean;
  readonly here?: boolean;
  readonly tty?: boolean;
}

/**
 * The default is not stored. Without a terminal, `here` stands in for a batch command, whose killed
 * child must not become a success.
 */
export function oomPolicyOf({ oomPolicy, interactive, here, tty }: Options): OomPolicy {
  const isSession = interactive === true && (here !== true || tty === true);
  return oomPolicy ?? (isSession ? "continue" : "kill");
}
