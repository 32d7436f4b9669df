import { createPrometheusMetrics } from "../../src/adapters/metrics-prometheus/metrics-prometheus.ts";
import {
  counters,
  gauges,
  histograms,
  type Metrics,
  namedGauges,
  peerGauges,
  resourceGauges,
} from "../../src/ports/metrics.ts";

/**
 * Renders the table in docs/metrics.md. It reads a scrape, because the adapter adds the prefix, the
 * labels of gauges and the metrics of the process.
 */
export async function renderMetricTable(): Promise<string> {
  const scrape = await scrapeOfAll();
  const declarations = scrape.matchAll(/^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$/gm);
  const rows = [...declarations].map(([, name = "", help, type]) => {
    const labels = labelsOf(name, scrape).map((label) => `\`${label}\``);
    return `| \`${name}\` | ${type} | ${labels.join(", ")} | ${help} |`;
  });
  const head = ["| Name | Type | Labels | Description |", "|---|---|---|---|"];
  return `${[...head, ...rows.toSorted()].join("\n")}\n`;
}

function labelsOf(name: string, scrape: string): readonly string[] {
  const [, pairs = ""] = new RegExp(`^${name}\\{(.*)\\} `, "m").exec(scrape) ?? [];
  return pairs.match(/\w+(?==")/g) ?? [];
}

type Recorder = Exclude<keyof Metrics, "beforeScrape" | "text">;

/** Gives each metric one series, because a scrape shows labels only in a series. */
function scrapeOfAll(): Promise<string> {
  const metrics = createPrometheusMetrics();
  // A new method of the port does not compile until it has a row here.
  const recorders: Readonly<Record<Recorder, () => void>> = {
    count() {
      for (const name of namesOf(counters)) metrics.count(name, counters[name].labelNames);
    },
    observe() {
      for (const name of namesOf(histograms)) metrics.observe(name, 1);
    },
    gauge() {
      for (const name of namesOf(gauges)) metrics.gauge(name, () => 1);
    },
    peerGauge() {
      for (const name of namesOf(peerGauges)) metrics.peerGauge(name, oneSeries);
    },
    namedGauge() {
      for (const name of namesOf(namedGauges)) metrics.namedGauge(name, oneSeries);
    },
    resourceGauge() {
      for (const name of namesOf(resourceGauges)) metrics.resourceGauge(name, () => ({ cpus: 1 }));
    },
    gpuInfo: () => metrics.gpuInfo(() => [{ gpu: "0", model: "sample", state: "free" }]),
    queueGauge: () => metrics.queueGauge("sample", () => 1),
  };
  for (const record of Object.values(recorders)) record();
  return metrics.text();
}

function oneSeries(): ReadonlyMap<string, number> {
  return new Map([["sample", 1]]);
}

function namesOf<Name extends string>(table: Readonly<Record<Name, unknown>>): readonly Name[] {
  return Object.keys(table) as Name[];
}
