export const backupCases = {
  backup: {
    right: ["blanket backup --results --no-secrets saved", 0],
    wrong: ["blanket backup no/such/directory", 2],
    boundary: ["blanket backup .", 2],
  },
  restore: {
    right: ["blanket backup --no-secrets saved && blanket restore -u $OTHER saved", 0],
    wrong: ["blanket restore $BACKUP", 2],
    boundary: ["blanket restore --resume", 5],
  },
} as const;
