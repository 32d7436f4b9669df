/**
 * Goal: the client package and the Python package work on Windows, against nodes on Linux.
 * Method: Node.js, npm and Python for Windows under Wine 10; see support/site.ts. The tests run in
 * order, and share one login.
 */
import { chmodSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";

import { describe, expect, test } from "vitest";

import { openScreenOf } from "../support/hosts/screen.ts";
import { archiveWith } from "../support/hosts/ssh-hosts.ts";
import { needs } from "../support/needs.ts";
import { useSite, useSsh } from "./support/site.ts";
import { home } from "./support/wine.ts";

needs("tmux");
const site = useSite();

const saying = (pattern: RegExp) => expect.stringMatching(pattern);
const read = (path: string) => readFileSync(site().place(path), "utf8");
const screenOf = (lines: string) => openScreenOf(site().command("terminal", lines));

function write(directory: string, files: Readonly<Record<string, string>>): void {
  for (const [path, content] of Object.entries(files))
    site().write(`${directory}/${path}`, content);
}

async function output(directory: string, lines: string): Promise<string> {
  const { code, out, err } = await site().run(directory, lines);
  expect(code, `${lines}\n${out}${err}`).toBe(0);
  return out.replaceAll("\r\n", "\n");
}

test("login stores the context in the user's profile, beside the code cache", async () => {
  await output("", `blanket login ${site().url} --name lab <token.txt`);
  expect(JSON.parse(read(`${home}/.config/blanket/contexts.json`)).current).toBe("lab");
  expect(await output("", "blanket whoami")).toMatch(/^name +laptop$/m);
  expect(readdirSync(site().place(`${home}/.cache/blanket/compiled`))).not.toEqual([]);
});

describe("uploads", () => {
  const project = { "go.sh": "#!/bin/sh\ncat sub/a.txt | tee result\n", "sub/a.txt": "alpha\n" };

  test("a project runs its script, shows its log and returns its results, twice", async () => {
    write("my project", project);
    for (const text of ["alpha\n", "beta\n"]) {
      write("my project", { "sub/a.txt": text });
      const ran = await site().run("my project", "blanket run -f . --get out --follow -- ./go.sh");
      expect(ran).toMatchObject({
        code: 0,
        out: text,
        err: expect.not.stringMatching(/warning/),
      });
      expect(read("my project/out/result")).toBe(text);
    }
    expect(readdirSync(site().place("my project/out")).join()).not.toContain("go.sh.~");
  });

  test("--get . takes the task's change of a script for no conflict", async () => {
    write("in place", project);
    await output("in place", 'blanket run -f . --get . -- "./go.sh; echo true >>go.sh"');
    expect(read("in place/go.sh")).toMatch(/true\n$/);
    expect(readdirSync(site().place("in place")).join()).not.toContain("~task");
  });

  test("--get . replaces a read-only file of a repository", async () => {
    write("repository", { ".git/HEAD": "ref\n", ".git/objects/info/commit-graph": "old\n" });
    chmodSync(site().place("repository/.git/objects/info/commit-graph"), 0o444);
    await output(
      "repository",
      'blanket run -f . -f .git --get . -- "echo newer >.git/objects/info/commit-graph"',
    );
    expect(read("repository/.git/objects/info/commit-graph")).toBe("newer\n");
  });

  test("--get in another case still leaves out its earlier results", async () => {
    write("case", project);
    await output("case", "blanket run -f . --get out -- ./go.sh");
    const again = 'blanket run -f . --get OUT\\ --follow -- "find . -type f | sort"';
    expect(await output("case", again)).toBe("./go.sh\n./sub/a.txt\n");
  });

  test("paths inside a task take backslashes, but a command gets advice", async () => {
    write("inside", project);
    await output("inside", String.raw`blanket run -f sub --output sub\a.txt --wait -- true`);
    expect(await output("inside", String.raw`blanket get last --file sub\a.txt -o -`)).toBe(
      "alpha\n",
    );
    const { err } = await site().run("inside", String.raw`blanket run -f go.sh --wait -- .\go.sh`);
    expect(err).toContain(String.raw`write .\go.sh with /`);
  });

  test("paths take backslashes, drives and patterns", async () => {
    write("paths", { ...project, "sub/B.TXT": "", "sub/c.csv": "", "e.env": "WORD=given\r\n" });
    const flags = String.raw`-f sub\*.txt:data\ -f C:\paths\go.sh:bin\go -f .\sub\ --env-file e.env`;
    const command = '"ls -F data bin sub; echo $WORD"';
    expect(await output("paths", `blanket run ${flags} --follow -- ${command}`)).toBe(
      "bin:\ngo*\n\ndata:\nB.TXT\na.txt\n\nsub:\nB.TXT\na.txt\nc.csv\ngiven\n",
    );
    for (const path of [String.raw`C:\missing.txt`, String.raw`sub\*.none`]) {
      expect(await site().run("paths", `blanket run -f ${path} -- true`)).toMatchObject({
        code: 2,
        err: expect.stringContaining(`cannot upload ${path} (no such file)`),
      });
    }
  });

  test("a script with CRLF gets a warning, and arrives unchanged", async () => {
    write("crlf", { "go.sh": "#!/bin/sh\r\nls\r\n", "notes.txt": "a\r\n" });
    expect(await site().run("crlf", "blanket run -f . --follow -- wc -c go.sh")).toMatchObject({
      out: "15 go.sh\n",
      err: saying(/warning: go\.sh has Windows line endings/),
    });
  });

  test("--upload-items takes a list of Windows paths", async () => {
    write("items", { ...project, "list.txt": "sub\\a.txt\r\nC:\\items\\go.sh\r\n" });
    await output("items", 'blanket run --each list.txt --upload-items --get out -- "echo {}"');
    const logs = ["1", "2"].map((index) => read(`items/out/${index}/blanket.stdout.log`));
    expect(logs).toEqual(["sub/a.txt\n", "go.sh\n"]);
  });

  test("apply sends a type's scripts from their folders", async () => {
    const type = 'command = "./bin/go.sh"\r\nfiles_to_include = [["lib/**/*.sh", "."]]\r\n';
    write("types", { "win.toml": type, "lib/bin/go.sh": "#!/bin/sh\necho applied\n" });
    await output("types", "blanket apply win.toml");
    expect(await output("types", "blanket submit win --follow")).toBe("applied\n");
  });
});

describe("downloads", () => {
  test("names that Windows cannot hold are left out and reported", async () => {
    write("names", { "make.sh": "touch '..\\x' 'what?.txt' 12:30.log aux a; ln -s a latest\n" });
    await output("names", "blanket run -f make.sh --wait -- sh make.sh");
    const { code, err } = await site().run("names", "blanket get last out");
    expect(code).toBe(1);
    for (const name of ["..\\x", "what?.txt", "12:30.log", "aux"]) expect(err).toContain(name);
    expect(err).not.toContain("outside the directory");
    expect(readdirSync(site().place("names")).toSorted()).toEqual(["make.sh", "out"]);
    expect(existsSync(site().place("names/out/a"))).toBe(true);
  });

  test("a drive that does not exist is refused", async () => {
    expect(await site().run("", String.raw`blanket run --get Q:\out -- true`)).toMatchObject({
      code: 2,
      err: saying(/--get is/),
    });
  });

  test("backup and export write their files", async () => {
    await output("backups", "blanket backup all.gz");
    await output("backups", "blanket export tasks");
    expect(readdirSync(site().place("backups")).toSorted()).toEqual(["all.gz", "tasks"]);
  });
});

test("--cwd names a directory of the node", async () => {
  expect(await output("", "blanket run --cwd /usr/bin --follow -- pwd")).toBe("/usr/bin\n");
});

test.each([
  ["node", /runs only on Linux, and this is Windows/],
  ["dev", /runs only on Linux/],
  ["web install", /runs only on Linux/],
  ["uninstall", /runs only on Linux/],
  ["run --here -- ls", /--here .*-f \./],
  ["run --here -d -- ls", /--here .*-f \./],
])("`%s` says what to do instead", async (line, advice) => {
  expect(await site().run("", `blanket ${line}`)).toMatchObject({ code: 2, err: saying(advice) });
});

test("a program imports the JavaScript client", async () => {
  write("program", {
    "main.mjs": `import { createClient } from "file:///C:/npm/node_modules/blanket-cli/dist/client/index.js";
      console.log((await createClient({}).whoami()).name);`,
  });
  expect(await output("program", "node main.mjs")).toBe("laptop\n");
});

describe("on a terminal", () => {
  test("top shows the tasks, and takes keys", async () => {
    await output("", "blanket run --name sleeper -- sleep 600");
    const screen = screenOf("blanket top");
    await screen.shows(/sleeper/);
    screen.press("C-z", "q");
    expect((await screen.shows(/blanket exited with (\d+)/))[1]).toBe("0");
  });

  test("edit opens the editor, which may add a BOM and CRLF", async () => {
    write("terminal", {
      "my editor.cjs": String.raw`const fs = require("fs"), file = process.argv[2];
        const text = fs.readFileSync(file, "utf8").replace('"later"', '"edited"');
        fs.writeFileSync(file, "\uFEFF" + text.replaceAll("\n", "\r\n"));`,
    });
    await output("", "blanket run --name later --in 1h -- true");
    const screen = screenOf('set EDITOR=node "my editor.cjs"\nblanket edit later');
    expect((await screen.shows(/blanket exited with (\d+)/))[1], screen.text()).toBe("0");
    expect(await output("", "blanket ps")).toContain("edited");
  });

  // Not Ctrl-C, which ends the console of Wine if any program reads it as a key.
  test("run -i carries keys and the exit code", async () => {
    const screen = screenOf("blanket run -i -- sh");
    await screen.shows(/[#$]\n*$/);
    screen.enter("echo $((6 * 7))");
    await screen.shows(/^42$/m);
    screen.enter("exit 7");
    expect((await screen.shows(/blanket exited with (\d+)/))[1], screen.text()).toBe("7");
  });
});

describe("over ssh", () => {
  test("an ssh:// address carries uploads, logs and streams", async () => {
    const blanket = (line: string) => output("ssh", `${useSsh}\nblanket ${line}`);
    write("ssh", { "in.txt": "line\n".repeat(200_000) });
    const url = "--url ssh://root@otter";
    expect(await blanket(`run ${url} -f in.txt --follow -- cat in.txt`)).toBe(read("ssh/in.txt"));
    expect(await blanket(`exec ${url} sleeper -- echo inside`)).toBe("inside\n");
  });

  test("a refused login and a missing ssh are named", async () => {
    const refused = await site().run("", `${useSsh}\nblanket ps --url ssh://stranger@otter`);
    expect(refused).toMatchObject({ code: 3, err: saying(/Permission denied/) });
    const missing = await site().run("", "blanket ps --url ssh://otter");
    expect(missing).toMatchObject({ code: 3, err: saying(/ssh was not found/) });
  });
});

describe("Python", () => {
  const python = async (directory: string, code: string) => {
    const imports = "import blanket_client, logging, pathlib\nfrom pathlib import Path";
    write(directory, { "main.py": `${imports}\n${code.replaceAll(/^ {6}/gm, "")}` });
    const variables = String.raw`set PYTHONPATH=C:\site-packages`;
    return site().run(directory, `${useSsh}\n${variables}\npython main.py`);
  };
  const printing = (text: string) => ({ code: 0, out: text.replaceAll("\n", "\r\n") });

  test("a call takes and returns paths", async () => {
    write("calls", { "sub/a.txt": "alpha" });
    const code = `
      with blanket_client.Executor(files=["sub"]) as executor:
          text, path = executor.submit(lambda p: (p.read_text(), p.parent / "b"), Path("sub/a.txt")).result()
          print(text, path, isinstance(path, Path), list(executor.map(abs, [-1, -2])))`;
    expect(await python("calls", code)).toMatchObject(printing("alpha sub\\b True [1, 2]\n"));
  });

  test("a command takes paths and scripts, and returns its files", async () => {
    write("py", { "go.sh": '#!/bin/sh\ncat "$1" >result\n', "a.txt": "a\nb\n", "w.sh": "ls\r\n" });
    const code = `
      files = {".": ".", "a.txt": Path("sub/a.txt"), "go.sh": "bin\\\\go"}
      task = blanket_client.Client().run([Path("bin/go"), Path("sub/a.txt")], files=files)
      task.wait()
      print(task.download("out").joinpath("result").read_bytes())
      again = blanket_client.Client().run("./go.sh a.txt", files=["."])
      again.wait()
      print(again.state, again.download(".").joinpath("result").exists())`;
    expect(await python("py", code)).toMatchObject({
      ...printing("b'a\\nb\\n'\nSUCCESS True\n"),
      err: saying(/w\.sh has Windows line endings/),
    });
    expect(readdirSync(site().place("py")).join()).not.toContain("~");
  });

  test("a download replaces a read-only file and a repository", async () => {
    write("locked", { ".git/HEAD": "ref\n", ".git/objects/ab/cd": "", same: "" });
    for (const path of [".git/objects/ab/cd", "same"])
      chmodSync(site().place(`locked/${path}`), 0o444);
    const code = `
      task = blanket_client.Client().run("echo other >.git/HEAD; touch same", files=[".git"])
      task.wait()
      print(task.download(".").joinpath(".git/HEAD").read_text(), end="")`;
    expect(await python("locked", code)).toMatchObject(printing("other\n"));
    expect(readdirSync(site().place("locked")).join()).not.toContain("~");
  });

  test("it connects over ssh, ignores a node's config file, and refuses here=", async () => {
    write("settings", { "blanket.toml": "http = 1\n" });
    const code = `
      task = blanket_client.Client("ssh://root@otter").run("seq 100000")
      print(len("".join(task.follow())), blanket_client.Client(context="local").urls)
      try:
          blanket_client.Client().run("ls", here=True)
      except blanket_client.BlanketError as error:
          print("files=" in str(error))`;
    expect(await python("settings", code)).toMatchObject(
      printing("588895 ['http://127.0.0.1:1']\nTrue\n"),
    );
  });
});

test("add --new founds a cluster from an archive, and upgrade replaces its version", async () => {
  const blanket = (line: string) => output("releases", `${useSsh}\nblanket ${line}`);
  const archive = (build: string) =>
    `--archive ${basename(archiveWith(site().place("releases"), build, ""))}`;
  expect(await site().run("releases", `${useSsh}\nblanket add --new badger`)).toMatchObject({
    code: 1,
    err: saying(/pass --archive blanket-VERSION-linux-x64/),
  });
  expect(await blanket(`add --new badger ${archive("first")}`)).toMatch(/has founded a cluster/);
  expect(await blanket("run --follow -- id -un")).toBe("ada\n");
  await blanket(`upgrade --yes --watch 1s ${archive("second")}`);
  expect(JSON.parse(await blanket("ls nodes --json"))).toMatchObject([
    { build: { hash: "second" } },
  ]);
});
