import type { NamedServices } from "./named-services.ts";
import { createNotifier } from "./notifications/notifier.ts";
import { createAdvancer } from "./schedules/advance.ts";
import { createOutboxDelivery } from "./schedules/deliver.ts";
import { declareScheduleGauges } from "./schedules/gauges.ts";
import { createRunPlanner } from "./schedules/plan-runs.ts";
import { createRunPruner } from "./schedules/prune-runs.ts";
import { createRunHistory } from "./schedules/run-history.ts";
import { createScheduleClock } from "./schedules/schedule-clock.ts";
import { createScheduler } from "./schedules/scheduler.ts";
import { createWatchdog } from "./schedules/watchdog.ts";
import { createCurrentStats } from "./stats/current.ts";

/** The named services, plus those of the modules `schedules` to `stats`. */
export type ScheduleServices = ReturnType<typeof createScheduleServices>;

export function createScheduleServices(named: NamedServices) {
  const { lifecycle } = named;
  const runHistory = createRunHistory(named);
  const services = {
    ...named,
    scheduleClock: lifecycle.add(createScheduleClock(named)),
    runHistory,
    runPlanner: createRunPlanner(named),
    delivery: createOutboxDelivery(named),
    notifier: lifecycle.add(createNotifier({ ...named, runHistory })),
    currentStats: createCurrentStats(named),
  };
  const advancer = createAdvancer(services);
  lifecycle.add(createScheduler({ ...services, advancer }));
  lifecycle.add(createRunPruner(services));
  declareScheduleGauges({ ...services, watchdog: lifecycle.add(createWatchdog(services)) });
  return services;
}
