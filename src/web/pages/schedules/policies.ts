import type { ScheduleView } from "../../../core/schedule/view.ts";

export const overlapLabels: Readonly<Record<ScheduleView["overlap"], string>> = {
  skip: "Skip the tick",
  queue: "Wait for the previous run",
  replace: "Cancel the previous run",
  allow: "Start anyway",
};

export const catchUpLabels: Readonly<Record<ScheduleView["catchUp"], string>> = {
  latest: "Run the last one",
  none: "Run none",
  all: "Run all",
};
