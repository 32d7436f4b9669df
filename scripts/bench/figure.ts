/** One benchmark: a group of rows in the table of results. */
export interface Figure {
  /** The name that `--only` takes. */
  readonly id: string;
  readonly title: string;
  /** It runs only if `--only` names it. */
  readonly isOptIn?: boolean;
  measure(context: BenchContext): Promise<readonly Row[]>;
  /** The reason, if this machine cannot run the benchmark. */
  lacking?(): string | undefined;
}

export interface BenchContext {
  /** Fewer tasks and rounds: to see that it works, not to compare. */
  readonly quick: boolean;
  /** Another checkout, already built, to compare with. */
  readonly against?: string | undefined;
  /** Numbers of nodes or items that replace a benchmark's own. */
  readonly sizes?: readonly number[] | undefined;
  /** The values of `--trace`, `--cluster` and `--timeouts`. */
  readonly trace?: string | undefined;
  readonly cluster?: string | undefined;
  readonly timeouts?: boolean | undefined;
  /** Write the plot, if the benchmark has one, to docs/images/. */
  readonly plot?: boolean;
  /** Reports progress on stderr. */
  say(sentence: string): void;
}

/** A mistake in a flag or an input file. It is reported without a stack. */
export class BadInput extends Error {}

/** One line of the table. */
export interface Row {
  readonly what: string;
  /** NaN if it was not measured. */
  readonly value: number;
  readonly unit: "/s" | "ms" | "×" | "kB" | "MB" | "%" | "s" | "min" | "B" | "B/s" | "";
  readonly budget?: Budget;
  /** The run fails if the budget is missed. */
  readonly isRequired?: boolean;
  readonly note?: string;
}

export type Budget = { readonly atLeast: number } | { readonly atMost: number };

/** `≥ 3`, as the table shows it. */
export function budgetText(budget: Budget): string {
  return "atLeast" in budget ? `≥ ${budget.atLeast}` : `≤ ${budget.atMost}`;
}

/** `met`, or the measured value as a multiple of the budget that it missed. */
export function verdict({ value, budget }: Row): string {
  if (budget === undefined) return "";
  const bound = "atLeast" in budget ? budget.atLeast : budget.atMost;
  const isMet = "atLeast" in budget ? value >= bound : value <= bound;
  if (isMet) return "met";
  return bound === 0 ? "missed" : `missed: ${(value / bound).toFixed(2)} × the budget`;
}
