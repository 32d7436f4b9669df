/** All steps that `linksOf` leads to from `step`, nearest first. It also ends in a cycle. */
export function stepsAbove<Step>(
  step: Step,
  linksOf: (step: Step) => readonly Step[],
): ReadonlySet<Step> {
  // A set visits the entries that are added during the loop.
  const above = new Set(linksOf(step));
  for (const each of above) for (const next of linksOf(each)) above.add(next);
  return above;
}
