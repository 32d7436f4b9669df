import { Counter, Gauge, type Registry } from "@prometheus-io/client";

/**
 * Process metrics under their standard Prometheus names. The library's default collector is not
 * used because it runs a 10 ms timer and a garbage collection observer between scrapes.
 */
export function registerProcessMetrics(register: Registry): void {
  const cpu = new Counter({
    name: "process_cpu_seconds_total",
    help: "CPU time used by the node process.",
    registers: [register],
    collect() {
      const { user, system } = process.cpuUsage();
      cpu.reset();
      cpu.inc((user + system) / 1e6);
    },
  });
  add(register, "process_resident_memory_bytes", "Resident memory of the node process.", () =>
    process.memoryUsage.rss(),
  );
  add(register, "nodejs_heap_size_used_bytes", "JavaScript heap in use.", () => {
    return process.memoryUsage().heapUsed;
  });
  const startedAt = Date.now() / 1_000 - process.uptime();
  add(register, "process_start_time_seconds", "Process start time (Unix time).", () => startedAt);
}

function add(register: Registry, name: string, help: string, read: () => number): void {
  const gauge = new Gauge({
    name,
    help,
    registers: [register],
    collect() {
      gauge.set(read());
    },
  });
}
