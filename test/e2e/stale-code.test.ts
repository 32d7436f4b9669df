/**
 * Goal: no task succeeds with other code than its submitter meant.
 * Method: two real nodes. In its own mount namespace, otter sees another disk at the path `disk`.
 *
 * @module-tag smoke
 */
import { execFile, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { type Ended, launcher } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";

const unshare = ["--user", "--map-root-user", "--mount"];
const hasNamespaces = spawnSync("unshare", [...unshare, "true"]).status === 0;

let place: string;
let rabbit: TestNode;
let otter: TestNode;

const at = (path: string) => join(place, path);

function write(directory: string, files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(at(`${directory}/${path}`)), { recursive: true });
    writeFileSync(at(`${directory}/${path}`), text);
  }
}

/** Returns the CLI in that directory. `words` is split at spaces. */
function project(directory: string, files: Record<string, string>) {
  write(directory, files);
  return (words: string, node = rabbit) =>
    new Promise<Ended>((resolve) => {
      const options = { cwd: at(directory), env: { ...process.env, BLANKET_URL: node.url } };
      const child = execFile(launcher, words.split(" "), options, (_error, out, err) =>
        resolve({ code: child.exitCode, out, err }),
      );
      child.stdin?.end();
    });
}

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-stale-"));
  for (const name of ["disk", "otter-disk", "otter-types"]) mkdirSync(at(name));
  const mount = `mount --bind ${at("otter-disk")} ${at("disk")} && exec "$@"`;
  const program = ["unshare", ...unshare, "sh", "-c", mount, "sh", launcher];
  rabbit = await startTestNode({ environment: { BLANKET_NAME: "rabbit" } });
  const args = ["--types", at("otter-types")];
  otter = await joinTestCluster(rabbit, { name: "otter", args, ...(hasNamespaces && { program }) });
  const { id } = await rabbit.submit({ type: "echo_task", tags: ["node:otter"] });
  await rabbit.reaches(id, "SUCCESS");
}, 180_000);

afterAll(async () => {
  await Promise.all([rabbit.dispose(), otter.dispose()]);
  rmSync(place, { recursive: true, force: true });
});

describe("a retry in a directory", { timeout: 120_000 }, () => {
  const failing = 'steps.last = { needs = ["fit"], command = "cat model; false" }\n';

  test("repeats the step whose script was edited, on whichever node it ran", async () => {
    const run = project("edit", {
      "f.toml": `steps.fit = { command = "sh fit.sh", tags = ["node:otter"] }
        steps.other.command = "sh other.sh"\n${failing}`,
      "fit.sh": "echo v1 >model",
      "other.sh": "true",
    });
    await run("submit ./f.toml --here -d --name edit --wait");
    expect((await run("retry edit --dry-run")).out).toContain("1 of 3 steps");
    write("edit", { "fit.sh": "echo v2 >model" });
    const { out, err } = await run("retry edit --follow");
    expect(out + err).toContain("Changed for fit: the file fit.sh\n");
    expect(out).toContain("v2");
  });

  test("repeats the steps that may load a file which no command names", async () => {
    const run = project("import", {
      "f.toml": `steps.fit = { command = "sh fit.sh", tags = ["node:otter"] }
        steps.inline.command = "echo plot"
        steps.sure = { command = "sh sure.sh", uses = ["sure.sh"] }
        steps.last = { needs = ["fit"], command = "cat model; sh plot.sh; sh score.sh; false" }`,
      "fit.sh": ". lib/net.sh; . ./score.sh; echo {} >loss.json; mkdir -p copy; cp lib/* copy",
      "lib/net.sh": "echo v1 >model",
      "score.sh": "true",
      "plot.sh": "true",
      "sure.sh": "true",
    });
    async function planAfter(files: Record<string, string>, flag = "--dry-run") {
      write("import", files);
      const { out, err } = await run(`retry import ${flag}`);
      return out + err;
    }
    await run("submit ./f.toml --here -d --name import --wait");
    const own = readFileSync(at("import/f.toml"), "utf8");
    const unrelated = { "plot.sh": ":", "notes.md": "", "f.toml": own };
    expect(await planAfter(unrelated)).toContain("Changed for inline: the file plot.sh\n");
    expect(await planAfter({})).toContain("2 of 4 steps");

    const plan = await planAfter({ "lib/net.sh": "echo v2 >model" }, "--follow");
    expect(plan).toContain("Changed for fit: the file lib/net.sh\n");
    expect(plan).toContain("Repeated only to be safe: fit, inline.");
    expect(readFileSync(at("import/model"), "utf8")).toBe("v2\n");
    expect(await planAfter({})).toContain("1 of 4 steps");
    expect(await planAfter({ "score.sh": ":" })).toContain("fit: the file score.sh\n");
    expect(await planAfter({ "rates.yaml": "" })).toContain("rates.yaml");
  });

  test("keeps the other items after an edit of one item's settings, but not of a module", async () => {
    const run = project("sweep", {
      "train.sh": ". ./net.sh; grep good $1 # 1 2 3",
      "net.sh": "true",
      "1.yaml": "good",
      "2.yaml": "good",
      "3.yaml": "bad",
    });
    await run("run --here -d --array 1-3 --name sweep --wait -- sh train.sh {}.yaml");
    write("sweep", { "3.yaml": "good" });
    expect((await run("retry sweep --dry-run")).out).toContain("1 of 3 members");
    write("sweep", { "net.sh": ":" });
    expect((await run("retry sweep --dry-run")).out).toContain("3 of 3 members");
  });

  test("repeats a step at most once for a file that it writes", async () => {
    const run = project("own", {
      "f.toml": `steps.fit.command = "cp in model; date >log; cp in new"\n${failing}`,
      in: "1",
      model: "old",
      log: "old",
    });
    await run("submit ./f.toml --here -d --name own --wait");
    const { out, err } = await run("retry own --wait");
    expect(out + err).toContain("Changed for fit: the file model\n");
    expect((await run("retry own --dry-run")).out).toContain("1 of 2 steps");
  });

  test("compares the script of a pack and of a gang", async () => {
    const run = project("kinds", {
      "f.toml": `steps.fit = { command = "sh p.sh", array = "1-4", pack = 2 }
        steps.both = { command = "sh g.sh", gang = 2 }\n${failing}`,
      "p.sh": "true",
      "g.sh": "true",
    });
    await run("submit ./f.toml --here -d --name kinds --wait");
    expect((await run("retry kinds --dry-run")).out).toContain("1 of 3 steps");
    write("kinds", { "p.sh": "touch packed", "g.sh": "touch ganged" });
    await run("retry kinds --wait");
    expect(["kinds/packed", "kinds/ganged"].map((path) => existsSync(at(path)))).toEqual([
      true,
      true,
    ]);
  });

  test.each([
    ["plain", "run --here -d --array 1-3 --name plain --wait -- sh train.sh {}"],
    ["packed", "run --here -d --array 1-3 --pack 2 --name packed --wait -- sh train.sh {}"],
    ["runs", "submit ./f.toml --here -d --array 1-3 --name runs --wait"],
  ])("repeats the successes of the array %s after an edit", async (name, words) => {
    const run = project(name, {
      "f.toml": 'steps.a.command = "sh train.sh $BLANKET_ITEM"\nsteps.b.command = "echo >>b"',
      "train.sh": "test $1 != 3",
    });
    await run(words);
    expect((await run(`retry ${name} --dry-run`)).out).toContain("1 of 3 members");
    write(name, { "train.sh": "touch new$1" });
    const { out, err, code } = await run(`retry ${name} --wait`);
    expect(out + err).toContain("Changed for members that had succeeded: the file train.sh\n");
    expect(out + err).toContain("3 of 3 members");
    expect(code).toBe(0);
    for (const item of [1, 2, 3]) expect(existsSync(at(`${name}/new${item}`))).toBe(true);
    if (name === "runs") expect(readFileSync(at("runs/b"), "utf8")).toHaveLength(3);
  });

  test.each([
    ["lines", "run --here -d --each list --name lines --wait -- cat {}", "2 of 101 members"],
    ["packs", "run --here -d --each list --pack 90 --name packs --wait -- cat {}", "101 of 101"],
    ["step", "submit ./f.toml -f list --here -d --name step --wait", "run (changed)  a"],
  ])("compares the files that the items of %s name", async (name, words, plan) => {
    const names = Array.from({ length: 100 }, (_, index) => `in ${index}.txt`);
    const run = project(name, {
      ...Object.fromEntries(names.map((file) => [file, "old"])),
      list: [...names, "absent"].join("\n"),
      "f.toml": `steps.a = { command = 'cat "$BLANKET_ITEM"', each.file = "list", pack = 90 }`,
    });
    await run(words);
    const before = await run(`retry ${name} --dry-run`);
    expect(before.out + before.err).toContain("1 of 101 members");
    write(name, { "in 7.txt": "edited" });
    const { out, err } = await run(`retry ${name} --dry-run`);
    expect(out + err).toContain(": the file in 7.txt\n");
    expect(out + err).toContain(plan);
  });

  test("compares what uses names, for each member, and inside a nested run", async () => {
    const run = project("uses", {
      "stale_inner.toml": 'steps.a.command = "sh a.sh"\nsteps.b.command = "true"',
      "f.toml": `steps.fit = { command = "true", uses = ["lib/"] }
        steps.rows = { command = "cat $BLANKET_ITEM.csv", array = "1-2" }
        steps.inner.type = "stale_inner"\n${failing}`,
      "typo.toml": 'steps.fit = { command = "true", uses = ["lbi/"] }',
      "lib/x.dat": "1",
      "1.csv": "1",
      "2.csv": "1",
      "a.sh": "true",
    });
    await run("apply stale_inner.toml");
    await run("submit ./f.toml --here -d --name uses --wait");
    write("uses", { "lib/x.dat": "22", "2.csv": "22", "a.sh": "touch again" });
    const { out, err } = await run("retry uses --wait");
    for (const text of ["the file lib", "the file 2.csv", "1 of 2 members", "the file a.sh"])
      expect(out + err).toContain(text);
    expect(existsSync(at("uses/again"))).toBe(true);
    const typo = await run("submit ./typo.toml --here -d --wait");
    expect(typo).toMatchObject({ code: 1, err: expect.stringContaining("uses names lbi") });
  });
});

describe.skipIf(!hasNamespaces)("another machine's disk", { timeout: 120_000 }, () => {
  test("--here keeps to the caller's copy, or is refused", async () => {
    const run = project("disk/here", {
      "go.sh": "echo NEW",
      "f.toml": 'steps.a = { command = "sh go.sh", tags = ["node:otter"] }',
    });
    write("otter-disk/here", { "go.sh": "echo OLD" });
    expect(await run("run --here -- sh go.sh", otter)).toMatchObject({ code: 0, out: "NEW\n" });
    for (const words of [
      "run --here -t node:otter -- sh go.sh",
      "run --here -d --nodes 2 --gang -- sh go.sh",
      "submit ./f.toml --here -d",
      "schedule add s @daily --here --on-every-node -- sh go.sh",
    ]) {
      const err = expect.stringMatching(/different directory on otter.*-f \..*--cwd/);
      expect.soft(await run(words), words).toMatchObject({ code: 2, err });
    }
    const named = await run(`run --here --cwd ${at("disk/here")} -t node:otter -- sh go.sh`);
    expect(named).toMatchObject({ code: 0, out: "OLD\n" });
  });

  test("--cwd finds the node that has the directory, and fails if none has", async () => {
    const run = project("otter-disk/only", { "go.sh": "echo $BLANKET_NODE" });
    const found = await run(`run --cwd ${at("disk/only")} --follow -- sh go.sh`);
    expect(found).toMatchObject({ code: 0, out: "otter\n" });
    const lost = await run(`run --cwd ${at("disk/none")} --wait -- true`);
    expect(lost).toMatchObject({ code: 1, err: expect.stringContaining("does not exist") });
  });
});

describe("a stored type", { timeout: 120_000 }, () => {
  const version = (name: string, directory: string) =>
    `cwd = "${at(directory)}"\ncommand = 'echo ${name} in $(basename $PWD)'`;

  test("gives a task its cwd and its command from one version", async () => {
    write("staging", { x: "" });
    const run = project("production", { "moved.toml": version("old", "staging") });
    await run("apply moved.toml");
    await run("pause type moved");
    await run("submit moved --name single");
    await run("submit moved --name array --array 1-2");
    await run(`submit moved --name given --cwd ${at("staging")}`);
    write("production", { "moved.toml": version("new", "production") });
    await run("apply moved.toml");
    await run("resume type moved");
    expect((await run("wait single array given")).code).toBe(0);
    expect((await run("logs single")).out).toBe("old in staging\n");
    expect((await run("logs array")).out.match(/old in staging/g)).toHaveLength(2);
    expect((await run("logs given")).out).toBe("new in staging\n");
    expect((await run("retry single --follow")).out).toContain("new in production\n");
  });

  test("is not hidden by a node's own file", async () => {
    const run = project("repo", { "rep.toml": 'command = "echo NEW"' });
    write("otter-types", { "rep.toml": 'command = "echo OLD"' });
    const refused = await run("apply rep.toml");
    expect(refused).toMatchObject({ code: 2, err: expect.stringContaining("rep.toml on otter") });

    write("otter-types", { "rep.toml": "# The same.\ncommand = 'echo NEW'" });
    expect((await run("apply rep.toml")).code).toBe(0);
    write("otter-types", { "rep.toml": 'command = "echo OLD"' });
    await run("submit rep -t node:otter --name clash");
    for (const words of ["why clash", "doctor"]) {
      const says = async () => (await run(words)).out.includes(at("otter-types/rep.toml"));
      await eventually(`${words} names the file`, says, 60_000);
    }
    expect((await run("submit rep --follow", otter)).out).toBe("NEW\n");
    rmSync(at("otter-types/rep.toml"));
    await run("wait clash");
    expect((await run("logs clash")).out).toBe("NEW\n");
  });

  test("replaces a shipped example", async () => {
    const run = project("example", { "sleep_task.toml": 'command = "echo MINE"' });
    expect((await run("apply sleep_task.toml")).code).toBe(0);
    expect((await run("submit sleep_task --follow")).out).toBe("MINE\n");
  });
});

test(
  "a stopped node's step is repeated, and a restarted node mixes no versions",
  { timeout: 180_000 },
  async () => {
    const late = (cwd: string) => `cwd = "${cwd}"\ncommand = "echo in ${cwd}"`;
    const run = project("away", {
      "f.toml": `steps.fit = { command = "sh fit.sh", tags = ["node:otter"] }
      steps.last = { needs = ["fit"], command = "false" }`,
      "fit.sh": "true",
      "late.toml": late("/"),
    });
    await run("submit ./f.toml --here -d --name away --wait");
    await run("apply late.toml");
    await run("submit late -t node:otter --in 1h --name late");
    await otter.kill("SIGTERM");
    const { out, err } = await run("retry away --dry-run");
    expect(out + err).toContain(`Changed for fit: possibly files in ${at("away")}`);

    write("away", { "late.toml": late("/usr") });
    otter = await otter.restart([]);
    await run("apply late.toml", otter);
    await otter.kill("SIGTERM");
    otter = await otter.restart([]);
    await run("edit late --in 0s");
    expect((await run("wait late")).err).toContain("has changed its cwd");
    expect((await run("retry late --follow")).out).toContain("in /usr\n");
  },
);
