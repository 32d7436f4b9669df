/**
 * Goal: with `accounts`, every kind of command runs as its person, and leaves nothing on the
 * machine that a colleague or the task user can read.
 * Method: a root node on a machine with real users. Its data directory was once Ada's.
 *
 * @module-tag smoke
 */
import { beforeAll, expect, it } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const site = useMachines(["rabbit"]);
const data = "/var/lib/data";

const setUp = `set -e
groupadd lab; usermod -aG lab ada; useradd -m -G lab -s /bin/sh bob; useradd --system worker
chmod 700 /home/*
mkdir -p /opt/types ${data}/results/old ${data}/history/old
echo old | tee ${data}/results/old/file ${data}/history/old/file
chown -R ada ${data}/*
printf '%s\\n' 'task_user = "worker"' 'accounts = ["@lab"]' >/opt/config.toml
cat >/opt/types/flow.toml <<'END'
[steps.make]
command = "id -un"
creates = "/home/ada/.ssh"
END
cat >/opt/types/fails.toml <<'END'
command = 'test -f state || { id -un >state; blanket checkpoint --file state; exit 1; }; cat state'
retry = { attempts = 2, delay = "10ms" }
cleanup.command = 'cp "$BLANKET_FAILED_DIRECTORY/state" ~/cleaned'
END
systemd-run --unit node -p KillMode=process -E PRIVATE=node blanket node --slots 4 \\
  --config /opt/config.toml --data ${data} --types /opt/types --types /mnt/blanket/task-types`;

const root = (command: string) => site().machines[0].root.output(command);
const quoted = (text: string) => `'${text.replaceAll("'", String.raw`'\''`)}'`;
const as = (user: string) => (command: string) =>
  root(`cd ~${user} 2>/dev/null || cd /; runuser -u ${user} -- sh -c ${quoted(command)}`);
const ada = as("ada");
const bob = as("bob");
const get = (path: string) => root(`curl -fsS 127.0.0.1:8773${path}`);
const ready = () => eventually("the node is ready", () => get("/health/ready"), 60_000);

function taskWith(id: string, expected: object): Promise<TaskView> {
  async function check(): Promise<TaskView> {
    const task = JSON.parse(await get(`/task/${id}`)) as TaskView;
    expect(task).toMatchObject(expected);
    return task;
  }
  return eventually(`${id} changes`, check, 30_000);
}

beforeAll(async () => {
  await root(setUp);
  await ready();
});

it("gives a task its person's identity, uploads and a private directory", async () => {
  const command = "echo $(id -Gn) $HOME $USER $LOGNAME $SHELL $PRIVATE; stat -c '%U %a' . input";
  expect(
    await ada(
      `echo 1 >input; chmod 644 input; blanket run --follow -f input -- ${quoted(command)}`,
    ),
  ).toBe("ada lab /home/ada ada ada /bin/bash\nada 700\nada 644");
});

it("keeps the modes of uploads, and the umask and limits of --here", async () => {
  await ada("umask 022; mkdir -p tree/own; cd tree; touch open key; chmod go= key own");
  expect(await ada("blanket run --follow -f tree -- 'echo $(stat -c %a tree tree/*)'")).toBe(
    "755 600 644 700",
  );
  const line = "umask 027; ulimit -Sn 300; blanket run --here -d --follow -- 'umask; ulimit -n'";
  expect(await ada(line)).toBe("0027\n300");
});

it("keeps the umask with --cwd", async () => {
  expect(await ada("umask 002; blanket run --cwd /tmp --follow -- umask")).toBe("0002");
});

it.each(["--array 1-2", "--array 1-2 --pack 2", "--nodes 1 --gang", "--here", "--tty"])(
  "runs a task with %s as its person",
  async (flags) => {
    const follow = flags === "--here" ? "" : "--follow";
    const command = `': >file && echo $(id -un):$HOME >/dev/stdout'`;
    expect(await bob(`blanket run ${flags} ${follow} -- ${command} </dev/null`)).toContain(
      "bob:/home/bob",
    );
  },
);

it("runs retries, cleanups and cron jobs as their person", async () => {
  expect(await ada("blanket submit fails --follow")).toContain("ada");
  expect(await ada("cat cleaned")).toBe("ada");
  await bob(`echo '@yearly echo $LOGNAME >cron' | blanket schedule import - --source mine`);
  await bob("blanket schedule run $(blanket schedule ls -q)");
  expect(await eventually("the job has run", () => bob("grep . cron"), 30_000)).toBe("bob");
});

it("gives each person their own pipes and session", async () => {
  const command = `blanket run --follow -- 'readlink /proc/$$/fd/1; cut -d" " -f6 /proc/$$/stat'`;
  const lines = [await ada(command), await bob(command), await root(command)].join("\n");
  expect(new Set(lines.split("\n")).size).toBe(6);
});

it("checks paths as the person", async () => {
  expect(await ada("blanket submit flow --follow")).not.toMatch(/^ada$/m);
  expect(await bob("blanket submit flow --follow")).toMatch(/^bob$/m);
  for (const cwd of ["/home/ada/.ssh", "/home/ada/none"])
    await expect(bob(`blanket run --follow --cwd ${cwd} -- true`)).rejects.toThrow("cannot enter");
  const body = {
    type: "bash_task",
    environment: { DEFAULT_COMMAND: "true" },
    cwd: "/home/ada",
    sealedEnvironment: {},
  };
  const { id } = JSON.parse(
    await bob(`curl -sS --json '${JSON.stringify(body)}' 127.0.0.1:8773/task/`),
  );
  await taskWith(await ada("blanket run -q --here -d -- touch made"), { state: "SUCCESS" });
  expect(await root("stat -c %U /home/ada/made")).toBe("ada");
  await taskWith(id, { state: "WAITING", reason: expect.stringContaining("bob can enter") });
});

it("enters, forwards to and signals a task as its person, also after a restart", async () => {
  const serve = "python3 -m http.server --bind 127.0.0.1";
  const id = await ada(
    `blanket run -q --cpus 0.1 -- 'echo own >page; chmod 755 .; exec ${serve} 9001'`,
  );
  await bob(`blanket run -- 'BLANKET_TASK_ID=${id} exec ${serve} 9002'`);
  await eventually("both listen", () => root("curl -f --fail-early 127.0.0.1:900[1-2]"), 30_000);
  await root("systemctl restart node");
  await ready();
  const owners = `'id -un; stat -c %U "$TMUX_TMPDIR" "$ZDOTDIR"'`;
  expect(await ada(`blanket exec ${id} -- ${owners} </dev/null`)).toBe("ada\nada\nada");
  await eventually("it is private again", () =>
    root(`find ${data}/results/${id} -prune -perm 700 | grep .`),
  );
  const fetchFrom = (port: number) =>
    ada(`blanket forward ${id} ${port} 1${port} >forward.log 2>&1 &
      until curl -s 127.0.0.1:1${port}/page; [ $? != 7 ] || grep -q 'no process' forward.log
      do sleep 0.2; done
      kill $!; true`);
  expect(await fetchFrom(9001)).toBe("own");
  expect(await fetchFrom(9002)).toBe("");
  await ada(`blanket signal ${id} KILL`);
  await taskWith(id, { state: "ERROR" });
});

it("lets a colleague reach the shared port of a private schedule, and learn no more", async () => {
  const serve = "echo canary >page; exec python3 -m http.server --bind 127.0.0.1 $PORT_WEB";
  const ports = "--expose web=9003:shared --expose hidden";
  await ada(`blanket schedule add api @always ${ports} -- '${serve}'`);
  const page = await bob(`blanket forward api 19003 >forward.log 2>&1 &
    curl -s --retry 6 --retry-connrefused 127.0.0.1:19003/page; kill $!`);
  expect(page).toBe("canary");
  const seen = await bob("blanket show api --json; blanket schedule show api --json");
  expect(seen).toContain("web:shared");
  expect(seen).not.toMatch(/canary|hidden|[=:]9003\b/);
  for (const command of ["forward api 9003 0", "forward api hidden", "logs api"])
    expect(await bob(`blanket ${command} 2>&1 || true`)).toMatch(/share|private/);
  await ada("blanket schedule edit api --expose web=9003 --expose hidden");
  expect(await bob("blanket forward api 2>&1 || true")).toContain("private");
  await ada("blanket schedule rm api; blanket cancel all --schedule api -y");
});

it("compares a job script's lines as its person", async () => {
  await ada("printf '#SBATCH -t 5\\necho ran' >job.sh");
  expect(await ada("blanket run --follow --cwd . -- sh job.sh")).toBe("ran");
  const retried = await ada("sed -i s/5/6/ job.sh; blanket retry last --follow 2>&1 || true");
  expect(retried).toContain("#SBATCH");
});

it("follows no link of a result through a colleague's home", async () => {
  const links =
    'mkdir d; echo 1 >d/f; ln -s d/../d/f a; ln -s "$PWD/a" b; ln -s "/home/ada/.ssh/../../..$PWD/a" c';
  const id = await bob(`blanket run -q -- '${links}'`);
  await taskWith(id, { state: "SUCCESS" });
  expect(await get(`/results/${id}/a`)).toBe("1");
  expect(await get(`/results/${id}/b`)).toBe("1");
  await expect(get(`/results/${id}/c`)).rejects.toThrow("404");
});

it("opens a data set only to its person, until it is shared", async () => {
  await ada("mkdir pets; echo tabby >pets/labels; blanket data put cats pets");
  const command = `'cat cats/labels; echo $BLANKET_DATA_CATS; ! chmod u+w cats/labels 2>/dev/null'`;
  const run = `blanket run --follow --data cats -- ${command}`;
  const [labels, path] = (await ada(run)).split("\n");
  expect(labels).toBe("tabby");
  const byPath = `blanket run --follow -- cat ${path}/labels`;
  await expect(bob(run)).rejects.toThrow("private");
  await expect(bob(byPath)).rejects.toThrow("Permission denied");
  await expect(root(byPath)).rejects.toThrow("Permission denied");

  await ada("blanket data share cats");
  expect(await bob(run)).toContain("tabby");
  await ada("blanket data share cats --off");
  await eventually("it is closed again", () => bob(`! cat ${path}/labels && echo closed`));
  // The line about failures quotes a command that was refused above.
  const report = await root("blanket doctor 2>&1 | grep -v '^note  failures '");
  expect(report).toMatch(/^ok +access /m);
  expect(report).not.toContain("datasets");
  await ada("blanket data rm cats@1");
  await eventually("it is gone", () => root(`! test -e ${path} && echo gone`), 30_000);
});

it("lets nobody read or write what is not theirs in the data directory", async () => {
  await ada("blanket run --wait -- 'echo result >file; chmod 777 .'");
  await bob("echo 1 >input; blanket run --wait -f input -- true");
  for (const user of ["ada", "bob", "worker"]) {
    await root(`find ${data} ! -type l \\( ! -user ${user} -o -path '*/old*' \\) >/opt/paths`);
    const reachable = `while read -r p; do if [ -r "$p" ] || [ -w "$p" ]; then echo "$p"; fi; done`;
    expect(await as(user)(`${reachable} </opt/paths`)).toBe("");
  }
});
