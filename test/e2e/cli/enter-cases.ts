/** `$TERMINAL` is a task that reads a line from its terminal, and `$SERVING` one with a port. */
export const enterCases = {
  attach: {
    right: ["echo | blanket attach $TERMINAL", 0],
    wrong: ["blanket attach $RUNNING", 5],
    boundary: ["blanket attach $SUCCESS", 5],
  },
  exec: {
    right: ["blanket exec $RUNNING -- true", 0],
    wrong: ["blanket exec $WAITING -- true", 5],
    boundary: ["blanket exec $SUCCESS", 2],
  },
  shell: {
    right: ["echo true | blanket shell $SUCCESS", 0],
    wrong: ["blanket shell ffffffff", 4],
    boundary: ["blanket shell", 2],
  },
  signal: {
    right: ["blanket signal $RUNNING CONT", 0],
    wrong: ["blanket signal $RUNNING USR3", 2],
    boundary: ["blanket signal $SUCCESS CONT", 5],
  },
  forward: {
    right: ["blanket forward $SERVING 0", 130, "Ctrl-C"],
    wrong: ["blanket forward $RUNNING", 2],
    boundary: ["blanket forward $SERVING web 65536", 2],
  },
} as const;
