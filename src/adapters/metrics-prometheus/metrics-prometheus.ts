import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";

import {
  counters,
  type GaugeName,
  gauges,
  gpuInfoHelp,
  histograms,
  type MetricName,
  type Metrics,
  namedGauges,
  peerGauges,
  queueDepthHelp,
  resourceGauges,
} from "../../ports/metrics.ts";
import { registerProcessMetrics } from "./process-metrics.ts";

/** Each instance has its own registry, so several nodes can share one process. */
export function createPrometheusMetrics(): Metrics {
  const register = new Registry();
  const registers = [register];
  const counterOf = mapped(counters, (name, { help, labelNames }) => {
    return new Counter({ name: prefixed(name), help, labelNames: [...labelNames], registers });
  });
  const histogramOf = mapped(histograms, (name, { help, buckets }) => {
    return new Histogram({ name: prefixed(name), help, buckets: [...buckets], registers });
  });
  const reads = new Map<GaugeName, () => number>();
  const refreshes: (() => Promise<void>)[] = [];
  const labelled = new Map<string, () => string>();
  const resourceGauge = labelledGauge(registers, "resource", resourceGauges);
  registerProcessMetrics(register);

  function gauge(name: GaugeName, read: () => number): void {
    const isKnown = reads.has(name);
    reads.set(name, read);
    if (isKnown) return;
    const made: Gauge = new Gauge({
      name: prefixed(name),
      help: gauges[name],
      registers,
      collect() {
        made.set(reads.get(name)?.() ?? Number.NaN);
      },
    });
  }

  return {
    count: (name, labels = [], by = 1) => counterOf[name].labels(...labels).inc(by),
    observe: (name, seconds) => histogramOf[name].observe(seconds),
    gauge,
    peerGauge: labelledGauge(registers, "node", peerGauges),
    resourceGauge: (name, read) => resourceGauge(name, () => new Map(Object.entries(read()))),
    namedGauge(name, read) {
      const label = name.slice(0, name.indexOf("_"));
      labelled.set(name, () => labelledText(name, namedGauges[name], label, read()));
    },
    gpuInfo: gpuInfoGauge(registers),
    queueGauge: queueDepthGauge(labelled),
    beforeScrape: (refresh) => void refreshes.push(refresh),
    async text() {
      await Promise.all(refreshes.map((refresh) => refresh()));
      const texts = [...labelled.values()].map((text) => text());
      return [await register.metrics(), ...texts].join("\n");
    },
  };
}

function labelledGauge<Name extends MetricName>(
  registers: Registry[],
  label: string,
  helps: Readonly<Record<Name, string>>,
): (name: Name, read: () => ReadonlyMap<string, number>) => void {
  return (name, read) => {
    const made: Gauge<string> = new Gauge({
      name: prefixed(name),
      help: helps[name],
      labelNames: [label],
      registers,
      collect() {
        // Drops the values that are gone, such as those of peers that have left.
        made.reset();
        for (const [key, value] of read()) made.set({ [label]: key }, value);
      },
    });
  };
}

function gpuInfoGauge(registers: Registry[]): Metrics["gpuInfo"] {
  return (read) => {
    const made: Gauge<string> = new Gauge({
      name: prefixed("gpu_info"),
      help: gpuInfoHelp,
      labelNames: ["gpu", "model", "state"],
      registers,
      collect() {
        made.reset();
        for (const labels of read()) made.set(labels, 1);
      },
    });
  };
}

function queueDepthGauge(texts: Map<string, () => string>): Metrics["queueGauge"] {
  const reads = new Map<string, () => number>();
  texts.set("work_queue_depth", () => {
    const depths = new Map([...reads].map(([queue, read]) => [queue, read()]));
    return labelledText("work_queue_depth", queueDepthHelp, "queue", depths);
  });
  return (queue, read) => void reads.set(queue, read);
}

/** Bypasses the registry, which would store and index a series for each of many schedules. */
function labelledText(
  gauge: string,
  help: string,
  label: string,
  values: ReadonlyMap<string, number>,
): string {
  const name = prefixed(gauge);
  let text = `# HELP ${name} ${help}\n# TYPE ${name} gauge\n`;
  // The name of a schedule, pool, plug-in, GPU or queue has no character that needs escaping.
  for (const [key, value] of values) text += `${name}{${label}="${key}"} ${value}\n`;
  return text;
}

function prefixed(name: string): string {
  return `blanket_${name}`;
}

function mapped<Name extends string, From, To>(
  from: Readonly<Record<Name, From>>,
  make: (name: Name, entry: From) => To,
): Readonly<Record<Name, To>> {
  const entries = Object.entries<From>(from).map(([name, entry]) => [
    name,
    make(name as Name, entry),
  ]);
  return Object.fromEntries(entries) as Record<Name, To>;
}
