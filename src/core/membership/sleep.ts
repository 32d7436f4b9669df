// The setting `sleeps` marks a machine that may be off at any time, such as a desktop.
// See docs/protocol.md#machines-that-sleep.

/** The fields that a member's description and its view in the API have in common. */
interface SleepFacts {
  readonly sleeps?: boolean | undefined;
  readonly leaving?: boolean | undefined;
  readonly temporary?: unknown;
}

/**
 * Whether the cluster may depend on this member. If no member stays on, `sleeps` is ignored,
 * because some machine has to vote.
 */
export function staysOn({ sleeps, leaving, temporary }: SleepFacts): boolean {
  return sleeps !== true && leaving !== true && temporary === undefined;
}

/** The field is absent unless it is true. */
export function sleepsFact({ sleeps }: SleepFacts): { readonly sleeps?: true } {
  return sleeps === true ? { sleeps } : {};
}
