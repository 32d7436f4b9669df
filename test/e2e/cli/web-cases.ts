/** Only `link` calls a node with a token. */
const asking = "blanket web link";

/** The `commandCases` of `blanket web`. */
export const webCases = {
  web: {
    asking,
    right: ["blanket web install", 0],
    wrong: ["blanket web start", 2],
    boundary: ["blanket web", 2],
  },
  "web install": {
    asking,
    right: ["blanket web install --data new/data", 0],
    wrong: ["touch file; blanket web install --data file", 2],
    boundary: ["mkdir web; touch web/mine.html; blanket web install --data .", 2],
  },
  "web remove": {
    asking,
    right: ["blanket web install --data . && blanket web remove --data .", 0],
    wrong: ["blanket web remove --config missing.toml", 2],
    boundary: ["blanket web remove --data .", 0],
  },
  "web link": {
    right: ["blanket web link --json", 0],
    wrong: ["blanket web link --data .", 2],
    boundary: ["BLANKET_TASK_ID=00000001-0000-8000-8000-000000000000 blanket web link", 5],
  },
} as const;
