/** The subcommands of `blanket schedule`, in the order that help shows. */
export const scheduleCommands = {
  add: async () => (await import("./add.ts")).ScheduleAdd,
  ls: async () => (await import("./ls.ts")).ScheduleLs,
  show: async () => (await import("./show.ts")).ScheduleShow,
  edit: async () => (await import("./edit.ts")).ScheduleEdit,
  pause: async () => (await import("./change.ts")).SchedulePause,
  resume: async () => (await import("./change.ts")).ScheduleResume,
  run: async () => (await import("./run.ts")).ScheduleRun,
  backfill: async () => (await import("./backfill.ts")).ScheduleBackfill,
  rm: async () => (await import("./change.ts")).ScheduleRm,
  next: async () => (await import("./next.ts")).ScheduleNext,
  import: async () => (await import("../crontab/import.ts")).ScheduleImport,
};
