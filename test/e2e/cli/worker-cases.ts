/** The `commandCases` of `blanket worker`. */
export const workerCases = {
  worker: {
    right: ["blanket worker -t gpu -d", 0],
    wrong: ["blanket worker -d --node badger", 4],
    boundary: ["blanket worker -d -n 0", 2],
  },
  "worker drain": {
    right: ["blanket worker drain $WORKER", 0],
    wrong: ["blanket worker drain badger-1", 4],
    boundary: ["blanket worker drain $RESTING", 0],
  },
  "worker pause": {
    right: ["blanket worker pause $WORKER", 0],
    wrong: ["blanket worker pause", 2],
    boundary: ["blanket worker pause $RESTING", 0],
  },
  "worker restart": {
    right: ["blanket worker restart $RESTING", 0],
    wrong: ["blanket worker restart $WORKER -n 2", 2],
    boundary: ["blanket worker restart $WORKER", 0],
  },
  "worker resume": {
    right: ["blanket worker resume $RESTING", 0],
    wrong: ["blanket worker resume badger-1", 4],
    boundary: ["blanket worker resume $WORKER", 5],
  },
} as const;
