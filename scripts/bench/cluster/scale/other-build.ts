import type { BenchContext, Row } from "../../figure.ts";
import { rounded } from "../../table.ts";

/** Measures this build, and then notes the figures of the one that `--against` names. */
export async function withOtherBuild(
  context: BenchContext,
  measureBuild: (context: BenchContext, checkout: string | undefined) => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  const rows = await measureBuild(context, undefined);
  if (context.against === undefined) return rows;
  const other = await measureBuild(context, context.against);
  return rows.map((row, index) => ({
    ...row,
    note: `other build: ${rounded(other[index]?.value ?? Number.NaN)}`,
  }));
}
