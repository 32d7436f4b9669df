import type { NodeCondition } from "../../present/health/node-condition.ts";

export const conditionLooks = {
  "too old": { tone: "danger", icon: "alert" },
  asleep: { tone: "neutral", icon: "moon" },
  waking: { tone: "active", icon: "spinner" },
  "shut down": { tone: "warning", icon: "stop" },
  unreachable: { tone: "danger", icon: "alert" },
  "not responding": { tone: "warning", icon: "alert" },
  unhealthy: { tone: "danger", icon: "alert" },
  leaving: { tone: "warning", icon: "exit" },
  cordoned: { tone: "warning", icon: "pause" },
  paused: { tone: "warning", icon: "pause" },
  syncing: { tone: "active", icon: "spinner" },
  degraded: { tone: "warning", icon: "alert" },
  up: { tone: "neutral", icon: "check" },
  healthy: { tone: "success", icon: "check" },
} as const satisfies Record<NodeCondition, object>;
