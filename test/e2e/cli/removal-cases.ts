export const removalCases = {
  cordon: {
    right: ["blanket cordon otter -u $OTHER", 0],
    wrong: ["blanket cordon badger", 4],
    boundary: ["blanket cordon badger otter -u $OTHER", 4],
  },
  uncordon: {
    right: ["blanket uncordon otter -u $OTHER", 0],
    wrong: ["blanket uncordon badger", 4],
    boundary: ["blanket uncordon", 2],
  },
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
