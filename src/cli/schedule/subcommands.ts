/** The subcommands of `blanket schedule`, in the order that help shows. */
export const scheduleCommands = {
  next: async () => (await import("./next.ts")).ScheduleNext,
  import: async () => (await import("./import.ts")).ScheduleImport,
};
