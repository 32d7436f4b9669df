/** Goal: an import keeps a job and its edits. Method: the REST parser over schedules in memory. */
import { hostname } from "node:os";

import { describe, expect, test } from "vitest";

import { titlesOf } from "../../../src/calendar/crontab-titles.ts";
import { parseCrontab } from "../../../src/calendar/crontab.ts";
import { scheduleOf } from "../../../src/cli/crontab/crontab-schedules.ts";
import { importEntries } from "../../../src/cli/crontab/import-entries.ts";
import { homeOf, planImport } from "../../../src/cli/crontab/plan-import.ts";
import { saveAsSchedule } from "../../../src/cli/crontab/save-schedule.ts";
import { parseSchedule, patchSchedule } from "../../../src/contract/rest/schedule.ts";
import { toEditableTask, toWrappedTask } from "../../../src/core/schedule/cron-wrapper.ts";
import { toDefinitionView } from "../../../src/core/schedule/view.ts";
import { maskSecrets } from "../../../src/core/task-type/mask.ts";

function start(state = {}) {
  const stored = new Map();
  function setSchedule(name, body) {
    const { definition, task } = parseSchedule(body);
    stored.set(name, toDefinitionView({ ...definition, task: { ...task, files: [] } }));
    return { warnings: [] };
  }
  const editSchedule = (name, patch) => setSchedule(name, patchSchedule(stored.get(name), patch));
  async function load(text, { isOld = false, format = "user", taskUser = "ada", ...flags } = {}) {
    const asked = { node: "rabbit", origin: "tab", source: "tab", timezone: "UTC", ...flags };
    const existing = [...stored].map(([name, { task, ...rest }]) => ({
      name,
      ...rest,
      ...state,
      task: toWrappedTask(toEditableTask({ ...task, environment: maskSecrets(task.environment) })),
    }));
    const entries = parseCrontab(text, format).entries.map((one) => ({
      ...one,
      title: titlesOf(text).get(one.line),
    }));
    const options = { ...asked, home: homeOf(entries, { existing, taskUser }, asked) };
    const { planned, stale } = planImport(entries, { existing, taken: new Set() }, options);
    const save = isOld
      ? ({ name, entry }) => setSchedule(name, scheduleOf(entry, options))
      : saveAsSchedule({ setSchedule, editSchedule }, { existing }, options, false);
    const saved = await Promise.all(
      planned.filter(({ entry }) => (entry.user ?? taskUser) === taskUser).map(save),
    );
    const notes = saved.flatMap(({ warnings }) => warnings).join();
    return { stale, notes, changes: saved.map(({ changes }) => changes) };
  }
  return {
    load,
    /** Leaves the labels that 0.5.0 wrote. */
    forgetSettings(others = {}) {
      const labels = { "crontab-settings": null, "crontab-node": null, ...others };
      for (const name of stored.keys()) editSchedule(name, { task: { labels } });
    },
    places: () =>
      [...stored.values()].map(({ timezone, task }) => `${timezone} ${task.tags}`.trim()),
    editFirst: (patch) => editSchedule([...stored.keys()][0], patch),
    jobs: () => [...stored.values()].map((one) => ({ ...one, ...toEditableTask(one.task) })),
  };
}

test("an edit of only a URL's password stays, until the line changes", async () => {
  const { load, editFirst, jobs } = start();
  const command = () => jobs()[0].environment.DEFAULT_COMMAND;
  await load("@daily psql pg://me:one@db");
  editFirst({
    task: { cron: true, environment: { DEFAULT_COMMAND: "psql pg://me:two@db" } },
  });
  await load("@daily psql pg://me:one@db");
  expect(command()).toBe("psql pg://me:two@db");
  await load("@daily psql pg://me:three@db");
  expect(command()).toBe("psql pg://me:three@db");
});

test.each([
  ["0 3 * * * ls /srv", "0 3 * * * ls /srv/gone", 0],
  ["@daily /bin/foo /bar", "@daily flock /run/l /bin/foo /bar argument", 0],
  ["@daily a", "#Ansible: job\n@daily a", 0],
  ["# Backup\n@daily tar c", "# Backup\n@daily restic", 0],
  ["# Backup\n@daily tar c", "# Backup\n@weekly tar cz", 0],
  ["@daily up a\n@daily up b", "@daily up -q b\n@daily up -q a", 0],
  ["@daily up a\n@daily up b", "@daily up c", 2],
  ["@daily up a", "@daily up b\n@daily up c", 1],
  ["@daily /usr/local/bin/backup", "@daily /usr/local/bin/sync", 1],
  ["@daily tar c", "@weekly tar cz", 1],
])("changing %j to %j leaves %i behind", async (before, after, count) => {
  const { load } = start();
  await load(before);
  expect((await load(after)).stale).toHaveLength(count);
  expect((await load(after)).stale).toHaveLength(count);
});

test.each([false, true])("alerts last and reach new lines (older import: %s)", async (isOld) => {
  const { load, jobs, editFirst } = start();
  await load("@daily ls /srv", { isOld, channels: ["phone"], events: ["failure"] });
  await load("@daily ls /srv/gone\n@hourly b");
  editFirst({ task: { notify: { on: ["lost"] } } });
  await load("@daily ls /srv/gone\n@hourly b", { channels: ["phone"] });
  expect(jobs().map(({ notify }) => notify)).toEqual([
    { to: ["phone"], on: ["lost"] },
    { to: ["phone"], on: ["failure"] },
  ]);
});

test.each([
  ["0 6 * * * a\n0 18 * * * a", "30 18 * * * a\n30 6 * * * a", "30 6 * * *"],
  ["0 7 * * 1-5 a\n0 9 * * 6,0 a", "0 10 * * 6,0 a", "0 7 * * 1-5"],
])("lines with one command keep the job with the closest time: %j", async (before, after, when) => {
  const { load, jobs } = start();
  await load(before);
  await load(after);
  expect(jobs()[0].when).toBe(when);
});

test.each([false, true])("an edited line says if it stays paused (dry: %s)", async (isDryRun) => {
  const { load } = start({ paused: true });
  await load("0 3 * * * save photos");
  expect((await load("0 3 * * * save photos", { isDryRun })).notes).toBe("");
  expect((await load("0 3 * * * save taxes", { isDryRun })).notes).toContain("stays paused");
});

test("an edit stays until the same part of the line changes", async () => {
  const { load, jobs, editFirst } = start();
  await load("A=1\nTOKEN=1\n# One\n@daily echo a");
  const environment = { DEFAULT_COMMAND: "echo a; b", API_KEY: "mine" };
  editFirst({ title: "Mine", task: { cwd: "/srv", environment } });
  const { notes } = await load("PATH=/bin\nTOKEN=2\n# Two\n@weekly echo a");
  expect(notes).toContain("keeps its own command, $API_KEY");
  expect(jobs()).toMatchObject([{ title: "Mine", when: "@weekly", cwd: "/srv" }]);
  expect(jobs()[0].environment).toEqual({
    ...environment,
    SHELL: "/bin/sh",
    PATH: "/bin",
    TOKEN: "2",
  });
  expect((await load("# Two\n@weekly c")).notes).toContain("now has the command");
});

test.each([{ isOld: true }, { source: undefined }])("an edit stays after %o", async (flags) => {
  const { load, jobs, editFirst } = start();
  await load("@daily a", flags);
  editFirst({ task: { environment: { DEFAULT_COMMAND: "b" } } });
  await load("@daily a", { ...flags, isOld: false });
  expect(jobs()).toMatchObject([{ cron: true, environment: { DEFAULT_COMMAND: "b" } }]);
});

test.each([
  ["# Backup\n# of the photos", "Backup"],
  ["# -----\n## Backup\t##\n# -----", "Backup"],
  ["# Edit this file\n# m h  dom mon dow   command", undefined],
  ["# m h  dom mon dow   command\n# Backup", "Backup"],
  ["# Old\n#*/5 * * * * old", undefined],
  ["# TOKEN = abc", undefined],
  ["# export TOKEN=abc", undefined],
  ['# "API KEY" = abc', undefined],
  ["# was: TOKEN=abc backup", undefined],
  ["# == Backup ==", "Backup"],
  ["# Photos => NAS", "Photos => NAS"],
  ["# Backup\n", undefined],
  ["# Backup\n@daily other", undefined],
])("the title under %j is %j", (above, title) => {
  expect(titlesOf(`${above}\n@daily a`).get(above.split("\n").length + 1)).toBe(title);
});

test("a long comment with tabs becomes a valid title", async () => {
  const { load, jobs } = start();
  await load(`#\ta\tb${"🌙".repeat(300)}\n@daily a`);
  expect(jobs()[0].title).toBe(`a b${"🌙".repeat(197)}`);
});

test("the advice on alerts names the default channels", async () => {
  const options = { node: "rabbit", origin: "tab", defaultChannels: ["phone"] };
  const loading = start().load("@daily a", { ...options, events: ["failure"] });
  await expect(loading).rejects.toThrow("--notify phone");
  const crontab = parseCrontab("MAILTO=me\n@daily a", "user");
  const { warnings } = await importEntries(crontab, { existing: [] }, options, async () => ({}));
  expect(JSON.stringify(warnings)).toContain("Failures go to phone");
});

test("a dry run says what happens to an edit, and changes nothing", async () => {
  const { load, jobs, editFirst } = start();
  await load("@daily echo a");
  editFirst({ task: { environment: { DEFAULT_COMMAND: "echo a -v" } } });
  const before = jobs();
  const preview = async (text) => (await load(text, { isDryRun: true })).notes;
  expect(await preview("@daily echo a\n@hourly new")).toContain("keeps its own command");
  expect(await preview("@daily echo a b")).toContain("would get the command");
  expect(jobs()).toEqual(before);
});

const file = { source: `${hostname()}:${import.meta.filename}` };
const zone = (timezone) => ({ timezone, isZoneAsked: true });
const [lima, tokyo] = ["America/Lima", "Asia/Tokyo"];

describe.each([true, false])("a crontab imported again (settings noted: %s)", (isNoted) => {
  async function imported(text, flags) {
    const cluster = start();
    await cluster.load(text, flags);
    if (!isNoted) cluster.forgetSettings();
    return cluster;
  }

  test.each([file, {}, { source: undefined }])("keeps zone and placement: %o", async (source) => {
    const first = { ...source, ...zone(lima), isAnywhere: true };
    const { load, places } = await imported("@daily a\n@reboot b", first);
    expect((await load("@daily a\n@reboot b\n@daily c", source)).changes).toEqual([
      [],
      [],
      undefined,
    ]);
    expect(places()).toEqual([lima, `${lima} node:rabbit`, lima]);
  });

  test("changes both if asked, also in a dry run, and remembers that", async () => {
    const { load, places, jobs } = await imported("@daily a", { ...zone(lima), isAnywhere: true });
    for (const isDryRun of [true, false]) {
      expect(
        (await load("@daily a", { ...zone(tokyo), isPinAsked: true, isDryRun })).changes,
      ).toEqual([
        [
          { part: "zone", from: lima, to: tokyo },
          { part: "node", from: "any", to: "rabbit" },
        ],
      ]);
    }
    await load("@daily a\n@daily b");
    expect(places()).toEqual(Array(2).fill(`${tokyo} node:rabbit`));
    expect(jobs().map(({ nodes }) => nodes)).toEqual([1, 1]);
  });

  test("follows CRON_TZ, and returns to its own zone without it", async () => {
    const first = { ...zone(lima), isAnywhere: true };
    const { load, places } = await imported(
      `@daily a\nCRON_TZ=${tokyo}\n@daily b\n@daily c`,
      first,
    );
    await load("@daily b\n@daily d\nCRON_TZ=UTC\n@daily a\n@daily c");
    expect(places()).toEqual(["UTC", lima, "UTC", lima]);
  });

  test("keeps an edited zone and node, and gives them to no new line", async () => {
    const { load, places, editFirst } = await imported("@daily a\n@daily b", {
      ...file,
      ...zone(lima),
    });
    editFirst({ timezone: tokyo, task: { tags: ["node:otter"] } });
    for (const node of ["rabbit", "otter"]) {
      const { notes } = await load("@daily a\n@daily b\n@daily c", { ...file, node });
      expect(notes).toContain("keeps its own zone, node");
      expect(places()).toEqual([`${tokyo} node:otter`, ...Array(2).fill(`${lima} node:rabbit`)]);
    }
  });

  test("keeps --on-every-node, and pins a line that becomes @reboot", async () => {
    const { load, jobs, places, editFirst } = await imported("@daily a\n@daily b", {
      isAnywhere: true,
    });
    editFirst({ nodes: "all" });
    await load("@daily a\n@reboot b");
    expect([jobs()[0].nodes, places()]).toEqual(["all", ["UTC", "UTC node:rabbit"]]);
    await load("@daily a\n@daily b");
    expect(places()).toEqual(["UTC", "UTC"]);
  });

  test("through another node, stays on its own until --pin moves it", async () => {
    const { load, places } = await imported("@daily a\n@reboot b\n@daily gone", file);
    const text = "@daily a\n@reboot b\n@hourly c";
    expect((await load(text, { ...file, node: "otter" })).stale).toHaveLength(1);
    expect(places()).toEqual(Array(4).fill("UTC node:rabbit"));
    await load(text, { ...file, node: "otter", isPinAsked: true });
    expect(places().map((place) => place.endsWith("otter"))).toEqual([true, true, false, true]);
  });

  test.each([
    ["a name with a common line", {}, "@daily a\n@daily b"],
    ["a pipe with a common line", { source: undefined }, "@daily a"],
    ["a file without a common line", file, "@hourly b"],
  ])("through another node, %s is refused", async (_what, source, text) => {
    const { load } = await imported("@daily a", source);
    await expect(load(text, { ...source, node: "otter" })).rejects.toMatchObject({
      code: "SCHEDULE_EXISTS",
      details: { nodes: ["rabbit"] },
    });
  });

  test.each([
    ["another machine's file", { source: "elsewhere:/etc/crontab" }, file, "@daily a"],
    ["a new name", file, { source: "copy" }, "@daily a"],
    ["other lines with the same name", {}, {}, "@hourly b"],
  ])("gives another node its own jobs for %s", async (_what, first, second, text) => {
    const { load, places } = await imported("@daily a", first);
    expect((await load(text, { ...second, node: "otter" })).stale).toEqual([]);
    expect(places()).toEqual(["UTC node:rabbit", "UTC node:otter"]);
  });

  test("gives each user's node that user's lines", async () => {
    const text = "@daily ada a\n@daily web b";
    const { load, places } = await imported(text, { ...file, format: "system" });
    await load(text, { ...file, format: "system", node: "otter", taskUser: "web" });
    expect(places()).toEqual(["UTC node:rabbit", "UTC node:otter"]);
  });

  test("gives a directory's settings to its new file", async () => {
    const { load, places } = await imported("@daily a", { ...file, ...zone(lima) });
    const paths = [import.meta.dirname];
    await load("@hourly b", { source: `${hostname()}:${paths[0]}/new`, paths, node: "otter" });
    expect(places()).toEqual(Array(2).fill(`${lima} node:rabbit`));
  });
});

test("a job that a later import has pinned belongs to that node", async () => {
  const { load, places, forgetSettings } = start();
  await load("@daily a", { ...file, isAnywhere: true });
  await load("@daily a", { ...file, isPinAsked: true });
  await load("@daily a", { source: "copy", node: "otter" });
  forgetSettings({ "crontab-source": file.source });
  for (const node of ["rabbit", "otter"])
    expect(await load("@daily a", { ...file, node })).toMatchObject({ stale: [], changes: [[]] });
  expect(places()).toEqual(["UTC node:rabbit", "UTC node:otter"]);
});

test("a change names its parts, and shows no value of a command or variable", async () => {
  const { load } = start();
  await load("A=1\nTOKEN=1\n# Dump\n@daily psql pg://me:one@db");
  const { changes } = await load("A=2\nTOKEN=1\n# Dump\n@weekly psql pg://me:two@db");
  expect(changes).toEqual([
    [{ part: "command" }, { part: "time", from: "@daily", to: "@weekly" }, { part: "$A" }],
  ]);
});
