/** The `commandCases` of `blanket web`. */
export const webCases = {
  web: {
    right: ["blanket web install", 0],
    wrong: ["blanket web start", 2],
    boundary: ["blanket web", 2],
  },
  "web install": {
    right: ["blanket web install --data new/data", 0],
    wrong: ["touch file; blanket web install --data file", 2],
    boundary: ["mkdir web; touch web/mine.html; blanket web install --data .", 2],
  },
  "web remove": {
    right: ["blanket web install --data . && blanket web remove --data .", 0],
    wrong: ["blanket web remove --config missing.toml", 2],
    boundary: ["blanket web remove --data .", 0],
  },
} as const;
