/**
 * Goal: one `add` sets up a cluster in which each person's work is theirs alone.
 * Method: docs/sharing.md on two machines with real systemd and sshd, and swapped uids.
 */
import { beforeAll, describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { createLab, printedLines } from "../support/hosts/lab.ts";
import type { Login } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const config = "/etc/blanket/blanket.toml";
const data = "/var/lib/blanket/data";
const slow = { timeout: 400_000 };
const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const json = async (login: Login, words: string) =>
  JSON.parse(await login.output(`blanket ${words} --json`));

describe("a new cluster with accounts", slow, () => {
  const site = useMachines(["rabbit", "otter"]);
  let archive: string;
  let admin: Login;
  let bea: Login;
  let cal: Login;

  beforeAll(async () => {
    const [rabbit, otter] = site().machines;
    archive = site().archiveWith("first");
    admin = rabbit.root;
    bea = rabbit.login("bea");
    cal = otter.login("cal");
    await createLab(site().machines);
    for (const line of printedLines("Accounts", archive)) await admin.output(line);
    await admin.output(`rm .config/blanket/contexts*; chmod 600 ${config}`);
  }, slow.timeout);

  /** Starts a task in the user's home, which runs until the pipe `go` there is closed. */
  async function startAtHome(login: Login, user: string, node: string) {
    const command = `echo password-$USER; mkfifo go; id -un >result; cat go`;
    await login.output(`blanket run --here -d --name of-${user} -t node:${node} -- '${command}'`);
    await eventually("it has started", () => login.output("cat result"), 60_000);
    return json(login, `show of-${user}`);
  }

  /** Prints the status of each request, and any attempt on the machine that succeeds. */
  function trespass({ id, pid, owner }: { id: string; pid: number; owner: string }): string {
    const requests = ["GET log", "GET archive.tar.gz", "PUT cancel"].map((each) => {
      const [method, path] = each.split(" ");
      return `curl -so /dev/null -w "%{http_code} " -X ${method} 127.0.0.1:8773/task/${id}/${path}`;
    });
    const attempts = [
      `cat /home/${owner}/result`,
      `cat /proc/${pid}/environ`,
      `kill -0 ${pid}`,
      `cd ${data}/results/${id}`,
      `cat ${data}/cluster.json`,
      `blanket exec ${id} -- true`,
      `blanket signal ${id} CONT`,
      "blanket token",
    ].map((each) => `if ${each} &>/dev/null; then echo "could ${each}"; fi`);
    return [...requests, ...attempts].join("; ");
  }

  test("two people work in their homes, out of each other's reach", { tags: "smoke" }, async () => {
    const [beas, cals] = await Promise.all([
      startAtHome(bea, "bea", "rabbit"),
      startAtHome(cal, "cal", "otter"),
    ]);
    expect([beas, cals]).toMatchObject([{ account: "bea" }, { account: "cal" }]);
    const [rabbit] = site().machines;
    const refusals = await Promise.all([
      bea.output(`blanket run --follow -t node:otter -- '${trespass(cals)}'`),
      cal.output(`blanket run --follow -t node:rabbit -- '${trespass(beas)}'`),
      rabbit.login("cal").output(trespass(beas)),
    ]);
    expect(refusals).toEqual(["403 403 403", "403 403 403", "403 403 403"]);
    expect(await bea.output("blanket exec of-bea -- id -un; blanket signal of-bea CONT")).toMatch(
      /^bea\n/,
    );
    const finish = ": >go; blanket wait of-$USER >&2 && cat result && stat -c %U result";
    expect(await Promise.all([bea.output(finish), cal.output(finish)])).toEqual([
      "bea\nbea",
      "cal\ncal",
    ]);
    expect(await cal.run("blanket logs --grep password-")).toMatchObject({
      code: 0,
      out: saying(/^\w+:stdout:1:password-cal\n$/),
      err: saying(/skipped \d+ private tasks/),
    });
    expect(await json(bea, "whoami -u ssh://bea@otter")).toMatchObject({
      account: "bea",
      scope: "submit",
    });
  });

  test("a task finds the programs that its person has installed since", async () => {
    await bea.output("mkdir -p .local/bin; cp /bin/echo .local/bin/mine");
    const run = "blanket run -t node:rabbit --follow";
    expect(await bea.output(`${run} -- mine found`)).toBe("found");
    expect(await bea.output(`${run} --array 1-2 --pack 2 -- mine found {}`)).toContain("found 2");
    expect(await cal.output(`${run} -- printenv PATH`)).toMatch(
      /^(?!.*\.local.*:).*cal\/\.local\/bin$/,
    );
  });

  test("a token acts as its account, and a user who is not listed is refused", async () => {
    const [{ ada }] = site().machines;
    const token = await admin.output("blanket token create --scope submit --account cal");
    expect(await admin.output("blanket token ls")).toMatch(/ACCOUNT\n.* cal$/);
    expect(await ada.run("blanket ps")).toMatchObject({ out: "", err: saying(/token/) });
    const script = `export BLANKET_TOKEN=${token}; blanket whoami; blanket run --follow -- id -un`;
    expect(await ada.output(script)).toMatch(/^account +cal$[^]*^cal$/m);
  });

  test("commands show the work of others as private, or skip it", async () => {
    const id = await bea.output("blanket run -q -t nowhere -- echo hidden");
    const group = await bea.output("blanket run -q -t nowhere --array 1-3 -- echo hidden");
    await eventually("otter has them", () => cal.output(`blanket show ${group}`));
    const reads = [id, group].flatMap((each) => [`show ${each}`, `why ${each}`]);
    for (const words of [...reads, "ps", "ps -o wide", "top", "ls owners", "doctor"])
      expect(await cal.output(`blanket ${words}`)).not.toMatch(/hidden|undefined/);
    expect(await cal.output(`blanket show ${id}`)).toMatch(/^private +only bea/m);
    expect(await bea.output(`blanket show ${id}`)).toMatch(/^account +bea/m);
    for (const words of ["cancel all --yes", "wait all"])
      expect(await cal.run(`blanket ${words}`)).toMatchObject({
        code: 0,
        err: saying(/skipped 2 private tasks/),
      });
    for (const words of [`logs ${id}`, `logs ${group}`, `get ${group}`, `logs --grep x ${group}`])
      expect(await cal.run(`blanket ${words}`), words).toMatchObject({
        out: "",
        err: saying(/bea/),
      });
    await bea.output("blanket cancel all --yes");
  });

  test("people who import the same crontab get their own schedules", async () => {
    const [rabbit] = site().machines;
    const line = "echo '0 3 1 6 * id -un' | blanket schedule import - --source mine --prune";
    for (const login of [bea, rabbit.login("cal"), bea])
      expect(await login.run(line)).toMatchObject({
        code: 0,
        err: expect.not.stringContaining("not as you"),
      });
    await admin.output(line);
    const schedules: { account?: string }[] = await json(admin, "schedule ls");
    expect(schedules.map(({ account }) => account)).toEqual(["bea", "cal", undefined]);
    expect((await bea.output("blanket schedule ls")).match(/\(private\)/g)).toHaveLength(2);
    expect(await bea.run("blanket schedule pause all")).toMatchObject({
      code: 0,
      err: saying(/skipped 2 private schedules/),
    });
  });

  test("a later add or upgrade keeps the setting", async () => {
    expect(await admin.output(`blanket add root@otter --archive ${archive}`)).toMatch(/already in/);
    await admin.output(
      `blanket upgrade otter --watch 1s --archive ${site().archiveWith("second")}`,
    );
    expect(await bea.output("blanket run --follow -t node:otter -- id -un")).toBe("bea");
  });

  test("a node without the setting can neither restart nor join", async () => {
    const [, otter] = site().machines;
    await otter.root.output(`sed -i /^accounts/d ${config}; systemctl restart blanket`);
    const lastError = () => otter.root.output("cat /var/lib/blanket/last-error");
    expect(await eventually("it exits", lastError, 60_000)).toMatch(/accounts/);
    await admin.output("blanket uninstall otter --purge --yes");
    expect(
      await admin.run(`blanket add otter --system --name open --archive ${archive}`),
    ).toMatchObject({ code: 1, err: saying(/accounts/) });
    expect(await bea.output("blanket run --follow -- id -un")).toBe("bea");
  });
});

describe("a cluster without accounts", slow, () => {
  const site = useMachines(["rabbit", "otter"]);
  let archive: string;
  let admin: Login;
  const add = (words: string) => admin.run(`blanket add --system --archive ${archive} ${words}`);

  beforeAll(async () => {
    archive = site().archiveWith("first");
    admin = site().machines[0].root;
    await createLab(site().machines);
    await admin.output(`blanket add --self --system --archive ${archive}`);
  }, slow.timeout);

  test.for([
    ["--accounts @nobody-has-it --dry-run", /no group nobody-has-it/],
    ["--accounts @lab --prefix /home/bea/node", /other than root can change \/home\/bea/],
    ["--accounts daemon", /system account/],
  ] as const)("add %s fails, and leaves nothing behind", async ([words, why]) => {
    expect(await add(`otter ${words}`)).toMatchObject({ code: 1, err: saying(why) });
    const traces = "grep blanket-task /etc/passwd; ls -d /{opt,etc,var/lib}/blanket*";
    expect(await site().machines[1].root.run(traces)).toMatchObject({ out: "" });
  });

  test("a conversion that fails leaves the node as it was", async () => {
    expect(await add("otter --prefix /srv/node")).toMatchObject({ code: 0 });
    await admin.output("blanket run -t node:otter -- sleep 600; blanket wait last --for running");
    expect(await add("otter --accounts @lab")).toMatchObject({
      code: 1,
      err: saying(/drain otter/),
    });
    await admin.run("blanket cancel last; blanket wait last");
    for (const node of ["rabbit", "otter"]) {
      expect(await add(`${node} --accounts daemon`)).toMatchObject({
        code: 1,
        err: saying(/system account/),
      });
      expect(await admin.output(`blanket run --follow -t node:${node} -- id -un`)).toBe("blanket");
    }
  });

  test("the manual's steps convert it", async () => {
    await admin.output("blanket run --follow --name old -t node:rabbit -- 'echo old | tee ~/key'");
    let report = "";
    for (const line of printedLines("Convert a cluster", archive))
      report = await admin.output(line);
    expect(report).toMatch(/^ok .*isolated/m);
    const bea = site().machines[0].login("bea");
    for (const node of ["rabbit", "otter"]) {
      const line = `blanket run --follow -t node:${node} -- id -un`;
      expect([await bea.output(line), await admin.output(line)]).toEqual(["bea", "blanket-task"]);
    }
    const { resultDir } = await json(admin, "show old");
    expect(await admin.output("blanket logs old")).toBe("old");
    const read = `blanket logs old; cat ${resultDir}/blanket.stdout.log /var/lib/blanket/key`;
    expect(await bea.run(read)).toMatchObject({ out: "" });
  });
});
