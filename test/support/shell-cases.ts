/** The table of docs/shell.md: a script, and a part of its reason if it fails its task. */
export const shellTable = [
  ["sh -c 'exit 3' 2>&1 | tee log", "sh failed on line 1"],
  ["echo stop; cat missing; echo start", "cat failed on line 1"],
  ["no_such_dump | gzip > x.gz; echo done", "no_such_dump failed on line 1"],
  ["false & true & sleep 1; wait", "false failed on line 1"],
  ["seq 1000000 | head -1 && echo next"],
  // As Python does, it ignores SIGPIPE and exits with 1.
  [`sh -c 'trap "" PIPE; exec seq 1000000' 2>/dev/null | head -1`],
  ["if seq 1000000 | grep -q 1; then echo yes; fi"],
  [
    "printf 'false\\n[ -f none ] && echo\\n' > env; source ./env; mkdir d && cd $_; false || echo handled; f() { false; :; }; f",
  ],
  [
    "echo > file; grep absent file | wc -l",
    "grep failed on line 1; to allow that, write { COMMAND || true; }",
  ],
  ["echo > file; { grep absent file || true; } | wc -l"],
  ["false; echo $?"],
  ["false | cat; echo ${PIPESTATUS[0]}"],
  ["false; exit 0"],
  ["#!/bin/bash\nfalse\necho done"],
  [
    "for i in 1 2; do (sleep 60; echo done > r$i) & done",
    "its shell ended before its background jobs",
  ],
  ["sleep 60 & echo client; kill %1"],
];

/** Scripts whose jobs belong to another shell than the one that Blanket checks. */
export const innerShellTable = [
  ["bash -c 'tail -f /dev/null & true'", "its shell ended before its background jobs (tail)"],
  // As Node.js and Go do, it undoes the shell's handling of signals.
  [
    "bash -c '(trap - INT QUIT; exec tail -f /dev/null) & true'",
    "its shell ended before its background jobs (tail)",
  ],
  ["bash -c 'setsid tail -f /dev/null & sleep 0.5'"],
  ["while :; do sleep 60; done & sleep 0.5; kill $!"],
];

/** `run` takes the scripts of both tables, and returns their ended tasks. */
export async function expectVerdicts(expect, run) {
  const rows = [...shellTable, ...innerShellTable];
  const tasks = await run(rows.map(([script]) => script));
  const seen = tasks.map(({ state, reason }, at) => [
    rows[at][0],
    state === "SUCCESS" ? state : `${state}: ${reason}`,
  ]);
  expect(seen).toEqual(
    rows.map(([script, reason]) => [
      script,
      reason ? expect.stringContaining(`ERROR: ${reason}`) : "SUCCESS",
    ]),
  );
}
