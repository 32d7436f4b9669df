/**
 * Goal: what commands say of tasks, types, workers, nodes and themselves, word for word.
 * Method: made-up values at a fixed time; whole outputs are compared.
 */
import { describe, expect, test } from "vitest";

import { renderDevCluster } from "../../../../src/cli/present/dev-cluster.ts";
import { renderFarewell, renderGreeting } from "../../../../src/cli/present/greeting.ts";
import {
  renderNodes,
  renderTasks,
  renderTypes,
  renderWorkers,
} from "../../../../src/cli/present/lists.ts";
import {
  removedSentence,
  submittedSentence,
  taskSentence,
} from "../../../../src/cli/present/sentence.ts";
import { renderTask } from "../../../../src/cli/present/show-task.ts";
import { renderTemplate } from "../../../../src/cli/present/template.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import { shownNode, shownTask, shownWorker } from "../../../support/shown.ts";

const now = Date.parse("2026-11-24T10:10:00.000Z");
const started = { node: "rabbit", startedAt: "2026-11-24T10:09:46.000Z" } as const;
const ended = { ...started, finishedAt: "2026-11-24T10:10:00.000Z" } as const;
const pipe = { columns: undefined, colour: false, now } as const;

describe("sentences", () => {
  test.each([
    [
      { reason: "both slots on rabbit are busy" },
      "is waiting: both slots on rabbit are busy (blanket why 0e4f61d2)",
    ],
    [{}, "is waiting"],
    [{ state: "SCHEDULED", notBefore: "2026-11-24T10:20:00.000Z" }, "starts in 10m"],
    [{ state: "CLAIMED", node: "rabbit" }, "is starting on rabbit"],
    [{ ...started, state: "RUNNING" }, "is running on rabbit"],
    [
      { ...started, state: "RUNNING", progress: 5, progressNote: "\u001B[2Jgone" },
      "is running on rabbit: 5 %   [2Jgone",
    ],
    [{ ...ended, state: "SUCCESS" }, "succeeded on rabbit after 14s"],
    [{ ...ended, state: "ERROR", exitCode: 3 }, "failed on rabbit after 14s: exit 3"],
    [{ ...ended, state: "ERROR", signal: "SIGSEGV" }, "failed on rabbit after 14s: signal SIGSEGV"],
    [
      { ...ended, state: "ERROR", signal: "SIGTERM", reason: "PBS job 7 was terminated." },
      "failed on rabbit after 14s: signal SIGTERM: PBS job 7 was terminated.",
    ],
    [{ ...ended, state: "TIMEDOUT", timeout: 14 }, "timed out on rabbit after 14s"],
    [
      { state: "STOPPED", reason: "cancelled before it started" },
      "was stopped: cancelled before it started",
    ],
    [{ state: "EXPIRED" }, "expired before it started"],
    [{ state: "PAUSED" }, "is paused"],
    [
      { ...started, state: "LOST", reason: "rabbit vanished" },
      "is lost on rabbit after 14s: rabbit vanished",
    ],
  ] as const)("%j", (fields, sentence) => {
    expect(taskSentence(shownTask(fields), now)).toBe(`0e4f61d2 ${sentence}`);
  });

  test("a key that made the task before is said", () => {
    expect(submittedSentence(shownTask(), false, now)).toEqual(
      expect.stringMatching(/^0e4f61d2 was submitted with this key \d+\w ago, and is waiting$/),
    );
  });

  test("a removal says what it ended", () => {
    expect(removedSentence(shownTask({ ...started, state: "RUNNING" }), now)).toBe(
      "0e4f61d2 stopped on rabbit after 14s and removed",
    );
    expect(removedSentence(shownTask(), now)).toBe("0e4f61d2 removed");
  });
});

describe("blanket show", () => {
  test("has a line for each fact that there is", () => {
    const task = shownTask({
      ...ended,
      state: "ERROR",
      exitCode: 3,
      createdAt: "2026-11-24T10:00:00.000Z",
      workerId: "rabbit-1",
      pid: 42,
      priority: 5,
      key: "nightly",
      attempt: 2,
      attempts: [1, 2].map((attempt) => ({
        attempt,
        node: "rabbit",
        workerId: "rabbit-1",
        pid: 40 + attempt,
        startedAt: started.startedAt,
        finishedAt: ended.finishedAt,
        exitCode: 3,
        signal: null,
        reason: null,
      })),
      files: [{ path: "in/data.csv", sha256: "a", sizeBytes: 7 }],
      defaultEnv: { A: "1", B: "two\nlines" },
    });
    expect(renderTask(task, { now, colour: false })).toBe(
      `id        0e4f61d2-0000-8000-8000-000000000000
type      bash_task
state     ERROR: exit 3, attempt 2
node      rabbit, worker rabbit-1, process 42
owner     local
created   10m ago by local (2026-11-24T10:00:00.000Z)
started   14s ago (2026-11-24T10:09:46.000Z)
ended     0s ago, ran 14s (2026-11-24T10:10:00.000Z)
needs     bash, unix
priority  5
key       nightly
timeout   1h
if lost   hold
attempts  1 on rabbit, 2026-11-24T10:09:46.000Z: exit 3
          2 on rabbit, 2026-11-24T10:09:46.000Z: exit 3
file      in/data.csv (7 bytes)
variable  A=1
          B=two lines
results   /data/results/0e4f61d2-0000-8000-8000-000000000000
log       blanket logs 0e4f61d2
`,
    );
  });
});

describe("blanket ls", () => {
  test("tasks stand by state and tags, and one that nobody can run stands out", () => {
    const tasks = [
      shownTask({ ...ended, state: "SUCCESS", createdAt: started.startedAt }),
      shownTask({
        id: "9ab03c11-0000-8000-8000-000000000000",
        tags: ["gpu"],
        reason: "no live node has tag gpu",
        createdAt: started.startedAt,
      }),
      shownTask({
        id: "1ab03c11-0000-8000-8000-000000000000",
        tags: [],
        createdAt: started.startedAt,
      }),
    ];
    expect(renderTasks(tasks, [shownWorker()], [shownNode()], pipe)).toBe(
      [
        "ID        STATE    TAGS       TYPE       AGE                            NAME",
        "1ab03c11  WAITING  -          bash_task  14s                            env",
        "9ab03c11  WAITING  gpu        bash_task  14s  no live node has tag gpu  env",
        "0e4f61d2  SUCCESS  bash,unix  bash_task  14s                            env",
        "",
      ].join("\n"),
    );
    const coloured = renderTasks(tasks, [shownWorker()], [shownNode()], {
      ...pipe,
      colour: true,
    }).split("\n");
    expect(coloured[1]).not.toContain("\u001B");
    expect(coloured[2]).toContain("\u001B[31mWAITING\u001B[39m");
  });

  test("a task stands out whose type is only where no worker can take it", () => {
    const types = { render: "beef" };
    const nodes = [
      shownNode(),
      shownNode({ name: "otter", types }),
      shownNode({ state: "dead", types }),
    ];
    const tasks = [shownTask({ type: "render", tags: [] })];
    const render = (node: string): string =>
      renderTasks(tasks, [shownWorker({ node })], nodes, { ...pipe, colour: true });
    expect(render("rabbit")).toContain("\u001B[31mWAITING");
    expect(render("otter")).not.toContain("\u001B[31m");
  });

  const type = { configFile: "/t/a.toml", versionHash: "", loadedTs: 0, source: "file", nodes: {} };

  test("wide lists have more columns", () => {
    const wide = { ...pipe, isWide: true };
    const types = [{ ...type, name: "render", nodes: { rabbit: "" }, valid: true, problems: [] }];
    const headings = [
      renderTasks([shownTask()], [], [], wide),
      renderTypes(types, wide),
      renderWorkers([shownWorker()], wide),
      renderNodes([shownNode()], wide),
    ].map((table) => table.split("\n")[0]?.split(/ {2,}/));
    expect(headings).toMatchObject([
      ["ID", "STATE", "TAGS", "TYPE", "NODE", "PRIORITY", "AGE", "NAME"],
      ["NAME", "VALID", "TAGS", "TIMEOUT", "FILE", "NODES", "DESCRIPTION"],
      ["ID", "NODE", "STATE", "TASK", "KIND", "AGE", "TAGS"],
      expect.arrayContaining(["EVIDENCE", "LOAD", "ADDRESSES", "TAGS"]),
    ]);
  });

  test("types show what is wrong with them", () => {
    const good = { ...type, name: "render", valid: true, problems: [], tags: ["gpu"], timeout: 90 };
    const bad = {
      ...type,
      name: "bad",
      valid: false,
      problems: [{ message: "command is missing." }],
    };
    expect(renderTypes([{ ...good, description: "Draws\n  pictures" }, bad], pipe)).toBe(
      [
        "NAME    VALID  TAGS  TIMEOUT  DESCRIPTION",
        "render  yes    gpu   1m 30s   Draws pictures",
        "bad     no     -     -        command is missing.",
        "",
      ].join("\n"),
    );
  });

  test("workers and nodes show what they can and do", () => {
    const busy = shownWorker({ state: "running", task: "0e4f61d2-0000-8000-8000-000000000000" });
    expect(renderWorkers([busy], pipe)).toBe(
      [
        "ID        NODE    STATE    TASK      KIND   TAGS",
        "rabbit-1  rabbit  running  0e4f61d2  added  linux",
        "",
      ].join("\n"),
    );
  });

  test("nodes show what they have room for, and when and how they were heard", () => {
    const lastSeenAt = "2026-11-24T10:06:00.000Z";
    const away = { name: "badger", state: "dead", cordoned: true } as const;
    const nodes = [
      shownNode({ rttMs: 0.4, lastSeenAt: new Date(now).toISOString() }),
      shownNode({ ...away, lag: 1_200, equalAt: lastSeenAt, gaps: 2, lastSeenAt }),
    ];
    expect(renderNodes(nodes, pipe)).toBe(
      [
        "NAME    STATE          FREE SLOTS  SEEN  RTT    LAG    EQUAL  GAPS  REFUSED  FREE DISK   VERSION  TAGS",
        "rabbit  alive          1 of 2      0s    0.4ms  0      -      0     0        1 B of 2 B  0.1.0    linux",
        "badger  dead,cordoned  1 of 2      4m    -      1,200  4m     2     0        1 B of 2 B  0.1.0    linux",
        "",
      ].join("\n"),
    );
  });
});

describe("blanket dev", () => {
  test("says where the nodes are and what to try", () => {
    const nodes = [1, 2].map((number) => ({
      name: `dev-${number}`,
      url: `http://127.0.0.1:${8_773 + 10 * number}`,
      pid: 40 + number,
    }));
    expect(renderDevCluster(nodes, "/tmp/blanket-dev-a")).toBe(
      `Started 2 nodes, with data in /tmp/blanket-dev-a:
  dev-1  http://127.0.0.1:8783  process 41
  dev-2  http://127.0.0.1:8793  process 42
Web UI: http://127.0.0.1:8783/ui/
In another terminal:
  export BLANKET_URL=http://127.0.0.1:8783
  blanket ls nodes
  blanket run --follow -- 'echo hello from $BLANKET_NODE'
  kill -9 42  # simulate a crash of dev-2
Press Ctrl-C to stop the nodes and their tasks and delete the data.
`,
    );
    const alone = renderDevCluster(nodes.slice(0, 1), "/tmp/blanket-dev-a");
    expect(alone).toContain("Started 1 node, ");
    expect(alone).not.toContain("kill");
  });
});

describe("blanket node", () => {
  const greeting = {
    nodeId: "12D3" as NodeId,
    name: "rabbit",
    version: "0.1.0",
    url: "http://127.0.0.1:8773",
    hasWebUi: false,
    members: 1,
    peerAddresses: ["/ip4/127.0.0.1/tcp/8774", "/ip4/192.168.1.20/tcp/8774"],
    dataDirectory: "/home/ann/.local/share/blanket",
    slots: 2,
    tags: ["linux", "bash"],
    taskTypes: 5,
    brokenTaskTypes: [],
    resumed: { running: 0, waiting: 0 },
  };

  test("greets with what is so", () => {
    expect(renderGreeting(greeting, pipe, "/home/ann")).toBe(
      `blanket 0.1.0 · node rabbit · cluster of 1
REST   http://127.0.0.1:8773   (API docs: /docs)
peers  192.168.1.20:8774, Noise, secret from ~/.local/share/blanket
runs   2 slots · 5 task types · tags linux bash
Try it in another terminal: blanket run --follow -- echo hello
To add a machine, run \`blanket token\` here and \`blanket node --join TOKEN\` there.
`,
    );
    expect(
      renderGreeting(
        {
          ...greeting,
          url: "http://127.0.0.1:9000",
          members: 3,
          peerAddresses: [],
          slots: 0,
          taskTypes: 1,
          brokenTaskTypes: ["one", "two"],
          resumed: { running: 3, waiting: 1_200 },
        },
        pipe,
        "/home/ann",
      ),
    ).toBe(
      `blanket 0.1.0 · node rabbit · cluster of 3
REST   http://127.0.0.1:9000   (API docs: /docs)
runs   nothing (0 slots) · 1 task type
broken one, two failed to load (blanket validate -u http://127.0.0.1:9000)
found  3 running and 1,200 waiting from the previous run
Try it in another terminal: blanket run -u http://127.0.0.1:9000 --follow -- echo hello
`,
    );
  });

  test("has the address of the web UI, if it is installed", () => {
    const text = renderGreeting({ ...greeting, hasWebUi: true }, pipe, "/home");
    expect(text).toContain("\nweb    http://127.0.0.1:8773/ui/\n");
  });

  test("does not count a cluster that it is only joining", () => {
    const [first] = renderGreeting({ ...greeting, members: undefined }, pipe, "/home").split("\n");
    expect(first).toBe("blanket 0.1.0 · node rabbit · joining a cluster");
  });

  test("keeps to the terminal's width", () => {
    const lines = renderGreeting(greeting, { columns: 40 }, undefined).split("\n");
    expect(lines[3]).toBe("runs   2 slots · 5 task types · tags li…");
  });

  test("asks nobody to join whom only its own machine reaches", () => {
    const local = { ...greeting, peerAddresses: ["/ip6/::1/tcp/8774"], dataDirectory: "/data" };
    const text = renderGreeting(local, pipe, "/home/ann");
    expect(text).toContain("\npeers  [::1]:8774, Noise, secret from /data\n");
    expect(text).not.toContain("To add a machine");
  });

  test("says on leaving what goes on and how to end it", () => {
    expect(renderFarewell(0, false)).toBe("Stopping the node. No tasks are running.");
    expect(renderFarewell(1, false)).toContain("1 task will keep running");
    expect(renderFarewell(2, false)).toContain(
      "To stop them, restart the node and run `blanket cancel all`",
    );
    expect(renderFarewell(2, true)).toContain("Stopping the node and 2 tasks");
  });
});

describe("--template", () => {
  const rows = [{ id: "a", state: "RUNNING", exitCode: null, tags: ["x"] }];

  test("fills in fields by the names of --json, in any case", () => {
    expect(renderTemplate("{{.id}}\\t{{ .State }} [{{.exitCode}}] {{.tags}}", rows)).toBe(
      'a\tRUNNING [] ["x"]\n',
    );
    expect(renderTemplate("{{.id}}", [])).toBe("");
  });

  test("reaches into an object, which may be null", () => {
    const tasks = [{ usage: { cpuMs: 12 } }, { usage: null }];
    expect(renderTemplate("[{{.usage.cpums}}]", tasks)).toBe("[12]\n[]\n");
    expect(() => renderTemplate("{{.usage.cpuM}}", tasks)).toThrow("did you mean cpuMs?");
  });

  test.each([
    ["{{.sate}}", "--template: unknown field sate; did you mean state?"],
    [
      "{{range .}}",
      "--template: {{range .}} is not a field reference; use the form {{.id}} with a field name from --json.",
    ],
    ["{{.id", "--template: found {{ without a closing }}."],
  ])("%s is refused", (template, sentence) => {
    expect(() => renderTemplate(template, rows)).toThrow(sentence);
  });
});

test("show explains attempt numbers that were used up without a start", () => {
  const shown = (attempt) =>
    renderTask(shownTask({ state: "WAITING", attempt, attempts: [] }), { now, colour: false });
  expect(shown(1)).not.toContain("no recorded start");
  expect(shown(3)).toMatch(/^attempts +2 earlier attempts have no recorded start/m);
  const group = { kind: "workflow", total: 1, succeeded: 1, gang: null };
  const run = shownTask({ state: "SUCCESS", attempt: 2, attempts: [], group });
  expect(renderTask(run, { now, colour: false })).not.toContain("no recorded start");
});

test("show has the timeout of a colleague's private task", () => {
  const task = shownTask({ private: true, timeout: 7_200 });
  expect(renderTask(task, { now, colour: false })).toMatch(/^timeout +2h$/m);
});
