/** The subcommands of `blanket data`, in the order that help shows. */
export const dataCommands = {
  put: async () => (await import("./put.ts")).DataPut,
  ls: async () => (await import("./ls.ts")).DataLs,
  get: async () => (await import("./get.ts")).DataGet,
  rm: async () => (await import("./change.ts")).DataRm,
  share: async () => (await import("./change.ts")).DataShare,
};
