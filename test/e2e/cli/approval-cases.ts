export const approvalCases = {
  approve: {
    right: ["blanket approve $ASKING", 0],
    wrong: ["blanket approve ffffffff", 4],
    boundary: ["blanket approve $ASKING other", 5],
  },
  reject: {
    right: ["blanket reject $ASKING deploy", 0],
    wrong: ["blanket reject ffffffff", 4],
    boundary: ["blanket reject $SUCCESS", 5],
  },
} as const;
