export const removalCases = {
  recover: {
    right: ["blanket recover --dry-run", 0],
    wrong: ["blanket recover badger -y", 4],
    boundary: ["blanket recover otter -y -u $OTHER", 5],
  },
  drain: {
    right: ["blanket drain otter -u $OTHER", 0],
    wrong: ["blanket drain badger", 4],
    boundary: ["blanket drain", 2],
  },
} as const;
