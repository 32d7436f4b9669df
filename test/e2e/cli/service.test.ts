/**
 * Goal: `blanket service install` writes a unit that systemd accepts and reads as intended.
 * Method: the real command and the real `systemd-analyze verify`, in temporary directories.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, test } from "vitest";

import { launcher } from "../../support/cli.ts";
import { checkout } from "../../support/fault-tree.ts";
import { needs } from "../../support/needs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

function run(home, [program, ...args], variables = {}) {
  const env = { PATH: "/usr/bin:/bin", HOME: home, ...variables };
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: home, env, encoding: "utf8" });
  return { code: status, out: stdout, err: stderr };
}

const install = (home, flags, variables) =>
  run(home, [launcher, "service", "install", ...flags], variables);
const userUnit = (home) => join(home, ".config/systemd/user/blanket.service");

test.each(["a b é 100%h", `it's "$HOME" \\n`])(
  "systemd accepts both units of an installation in %s",
  async (name) => {
    needs("systemd-analyze");
    const home = await tempDirectory();
    const root = join(home, name);
    // Node.js cannot load modules from a path with a backslash.
    const place = root.replace("\\", "");
    for (const part of ["bin", "dist", "package.json"]) {
      cpSync(join(checkout, part), join(place, part), { recursive: true });
    }
    symlinkSync(join(checkout, "node_modules"), join(place, "node_modules"));
    const program = join(place, "bin/blanket");
    for (const scope of [[], ["--user"]]) {
      const flags = ["--print", "--data", name, ...scope];
      const unit = join(home, "blanket.service");
      writeFileSync(unit, run(home, [program, "service", "install", ...flags]).out);
      const verify = (variables) =>
        run(home, ["systemd-analyze", ...scope, "verify", unit], {
          XDG_RUNTIME_DIR: home,
          ...variables,
        });
      expect(verify({})).toEqual({ code: 0, out: "", err: "" });
      // At this level, it prints the settings as it has parsed them.
      const { out } = verify({ SYSTEMD_LOG_LEVEL: "debug" });
      expect(out).toContain(`Environment: BLANKET_DATA=${root}\n`);
      expect(out).toContain("KillMode: process\n");
      const [, command] = /Command Line: (.+) node\n/.exec(out);
      // systemd turns `$$` into `$` only when it runs the command.
      const version = `${command.replaceAll("\\$\\$", "\\$")} version`;
      expect(run(home, ["sh", "-c", version]).out).toMatch(/^blanket \d/);
    }
  },
);

test("--user writes the unit, and replaces a different one only with --force", async () => {
  const home = await tempDirectory();
  const unit = install(home, ["--user", "--print"]).out;
  expect(existsSync(userUnit(home))).toBe(false);
  expect(unit).toContain(`BLANKET_DATA=${home}/.local/share/blanket\n`);
  expect(unit).toContain("RestartPreventExitStatus=2 5\n");

  const steps = /systemctl --user enable --now blanket\n[^]*loginctl enable-linger/;
  expect(install(home, ["--user"])).toEqual({
    code: 0,
    out: expect.stringMatching(steps),
    err: "",
  });
  expect(install(home, ["--user"])).toMatchObject({ code: 0, out: expect.stringMatching(steps) });
  const refused = install(home, ["--user", "--data", "other"]);
  expect(refused).toMatchObject({ code: 2, err: expect.stringContaining("--force") });
  expect(readFileSync(userUnit(home), "utf8")).toBe(unit);

  expect(install(home, ["--user", "--data", "other", "--force"]).out).toContain("restart blanket");
  expect(readFileSync(userUnit(home), "utf8")).toContain(`BLANKET_DATA=${home}/other\n`);
});

test("--force replaces a link, and leaves its target alone", async () => {
  const home = await tempDirectory();
  mkdirSync(dirname(userUnit(home)), { recursive: true });
  writeFileSync(join(home, "target"), "kept");
  symlinkSync(join(home, "target"), userUnit(home));
  expect(install(home, ["--user", "--force"]).code).toBe(0);
  expect(readFileSync(join(home, "target"), "utf8")).toBe("kept");
});

test("the unit names the config file, and does not override its data directory", async () => {
  const home = await tempDirectory();
  writeFileSync(join(home, "blanket.toml"), 'data = "here"\n');
  const { out } = install(home, ["--user", "--print"], { PATH: "/opt/tools:.:/usr/bin" });
  expect(out).toContain(`Environment=BLANKET_CONFIG=${home}/blanket.toml\n`);
  expect(out).toContain("/opt/tools:/usr/bin:/bin\n");
  expect(out).not.toContain("BLANKET_DATA");
});

test("the unit leaves local access to the node, and runs it as root for a task user", async () => {
  const home = await tempDirectory();
  writeFileSync(join(home, "blanket.toml"), 'task_user = "nobody"\n');
  const { out } = install(home, ["--print"]);
  expect(out).not.toContain("BLANKET_LOCAL_ACCESS");
  expect(out).toMatch(/User=root\n[^]*StateDirectoryMode=0711\n/);
});

test("warns about settings and paths that the service would not get", async () => {
  const home = await tempDirectory();
  chmodSync(home, 0o700);
  const flags = ["--print", "--run-as", "nobody", "--data", "data"];
  const { out, err } = install(home, flags, { BLANKET_SECRET: "hush" });
  expect(out).toContain("User=nobody\n");
  expect(err).toContain(`nobody cannot write ${home}/data`);
  expect(err).toContain("BLANKET_SECRET");
  expect(out + err).not.toContain("hush");
});

test.each(["--data", "--run-as", "--config"])("refuses a line break in %s", async (flag) => {
  const ended = install(await tempDirectory(), ["--print", flag, "a\nUser=root"]);
  expect(ended).toMatchObject({ code: 2, out: "" });
});

test("with accounts, the service is root's, and a config that others can replace is named", async () => {
  const home = await tempDirectory();
  writeFileSync(join(home, "blanket.toml"), 'accounts = ["@lab"]\ntask_user = "nobody"\n');
  chmodSync(home, 0o777);
  const { out, err } = install(home, ["--print"]);
  expect(out).toContain("User=root\n");
  expect(err).toContain("a user other than root can change");
  for (const flag of ["--user", "--run-as=nobody"])
    expect(install(home, ["--print", flag]).err).toContain("sets accounts");
});
