export const listCases = {
  ls: {
    right: ["blanket ls tasks", 0],
    wrong: ["blanket ls machines", 2],
    boundary: ["blanket ls nodes -s WAITING", 2],
  },
  "ls gpus": {
    right: ["blanket ls gpus", 0],
    wrong: ["blanket ls gpus --mine", 2],
    boundary: ["blanket ls gpus -s broken --json", 0],
  },
  "ls owners": {
    right: ["blanket ls owners", 0],
    wrong: ["blanket ls owners --name x", 2],
    boundary: ["blanket ls owners -l 1 --json", 0],
  },
  "ls allocations": {
    right: ["blanket ls allocations", 0],
    wrong: ["blanket ls allocations short", 2],
    boundary: ["blanket ls allocations --json", 0],
  },
  "ls nodes": {
    right: ["blanket ls nodes", 0],
    wrong: ["blanket ls nodes -t echo_task", 2],
    boundary: ["blanket ls nodes --requiredTags nowhere", 0],
  },
  "ls schedules": {
    right: ["blanket ls schedules", 0],
    wrong: ["blanket ls schedules -t echo_task", 2],
    boundary: ["blanket ls schedules -s paused -l 1", 0],
  },
  "ls tasks": {
    right: ["blanket ls tasks -s WAITING", 0],
    wrong: ["blanket ls tasks -s idle", 2],
    boundary: ["blanket ls tasks -l 0", 2],
  },
  "ls types": {
    right: ["blanket ls types", 0],
    wrong: ["blanket ls types -s WAITING", 2],
    boundary: ["blanket ls types --maxTags ''", 0],
  },
  "ls workers": {
    right: ["blanket ls workers", 0],
    wrong: ["blanket ls workers --archived", 2],
    boundary: ["blanket ls workers -u 127.0.0.1:1", 3],
  },
  "ls hooks": {
    right: ["blanket ls hooks", 0],
    wrong: ["blanket ls hooks -s WAITING", 2],
    boundary: ["blanket ls hooks --json", 0],
  },
} as const;
