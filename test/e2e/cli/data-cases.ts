const put = (name: string) => `echo ${name} > a && blanket data put ${name} a`;

/** The `commandCases` of data sets. Each case that changes one has its own. */
export const dataCases = {
  "ls data": {
    right: ["blanket ls data", 0],
    wrong: ["blanket ls data -s WAITING", 2],
    boundary: ["blanket rm data cats", 2],
  },
  data: {
    right: ["blanket data --help", 0],
    wrong: ["blanket data upload", 2],
    boundary: ["blanket data", 2],
  },
  "data put": {
    right: [put("cats"), 0],
    wrong: ["blanket data put cats", 2],
    boundary: ["blanket data put cats .", 2],
  },
  "data ls": {
    right: ["blanket data ls", 0],
    wrong: ["blanket data ls nothing", 4],
    boundary: ["blanket data ls --files", 2],
  },
  "data get": {
    right: [`${put("dogs")} && blanket data get dogs`, 0],
    wrong: ["blanket data get nothing", 4],
    boundary: ["blanket data get dogs@0", 2],
  },
  "data rm": {
    right: [`${put("frogs")} && blanket data rm frogs -y`, 0],
    wrong: ["blanket data rm nothing@1", 4],
    boundary: ["blanket data rm", 2],
  },
  "data share": {
    right: [`${put("owls")} && blanket data share owls`, 0],
    wrong: ["blanket data share nothing", 4],
    boundary: ["blanket data share owls@1", 2],
  },
} as const;
