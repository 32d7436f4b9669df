import type { Surface } from "./compare.ts";

/** Lists each metric with its type, and each series with the names of its labels. */
export function describeMetrics(exposition: string): Surface {
  return exposition.split("\n").flatMap((line) => {
    if (line.startsWith("# TYPE ")) return [line.slice("# ".length)];
    const [, name, labels = ""] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? [];
    if (name === undefined) return [];
    const labelNames = [...labels.matchAll(/(\w+)="/g)].map(([, label]) => String(label));
    return [`${name}{${labelNames.toSorted().join(",")}}`];
  });
}

/** Labels appear only on samples, so these metrics cannot be compared yet. */
export function metricsWithoutSamples(surface: Surface): readonly string[] {
  const sampled = new Set(surface.map((line) => line.replace(/\{.*/, "")));
  return surface
    .filter((line) => line.startsWith("TYPE "))
    .map((line) => line.split(" ")[1] as string)
    .filter((name) => !sampled.has(name) && !sampled.has(`${name}_count`));
}
