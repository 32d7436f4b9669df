/** A figure that DESIGN has a budget for, or that explains one. */
export interface Figure {
  /** How `--only` names it. */
  readonly id: string;
  /** What is measured, in words. */
  readonly title: string;
  measure(context: BenchContext): Promise<readonly Row[]>;
  /** Why it can't be measured on this machine, where that is so. */
  lacking?(): string | undefined;
}

export interface BenchContext {
  /** Fewer tasks and rounds: to see that it works, not to compare. */
  readonly quick: boolean;
  /** What is going on, for who watches; never on stdout. */
  say(sentence: string): void;
}

/** One line of the table. */
export interface Row {
  readonly what: string;
  readonly value: number;
  readonly unit: "/s" | "ms" | "×" | "MB" | "%" | "s" | "B" | "B/s" | "";
  readonly budget?: Budget;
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
  return isMet ? "met" : `missed: ${(value / bound).toFixed(2)} × the budget`;
}
