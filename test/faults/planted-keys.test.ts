/**
 * Goal: with the default settings, a key that a job uses reaches no other Unix user, no read token
 * and no receiver of alerts.
 * Method: ada plants a different marker in each place, and lets her jobs fail noisily. The machine
 * has real systemd, Git and nginx. Her node's config has only the channels.
 *
 * @module-tag smoke
 */
import { copyFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { quoteWord } from "../../src/core/task-type/template.ts";
import { eventually } from "../support/eventually.ts";
import { launchBrowser } from "../support/hosts/browser.ts";
import { addStudents, writeFile } from "../support/hosts/student-lab.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needs } from "../support/needs.ts";
import { testTool } from "../support/test-tools.ts";
import { chromiumProgram } from "../support/web-cluster.ts";

needs(chromiumProgram, "curl", "git", "gzip", "python3");
const site = useMachines(["rabbit"]);

const markers = {
  dotenv: "sk-dotenv7Hq2Lw9Xc4Rb",
  remote: "ghp_remote3Vn8Ks1Md6Ty",
  variable: "hf_variable5Jp0Zg7Ae2Uo",
  // Only the flag makes this one secret: its name and its form look harmless.
  secret: "pelican",
  sealed: "wb_sealed9Cf4Ni6Bx1Qs",
  argument: "Hunter2argument",
};
const url = "http://127.0.0.1:8773";
const waitMs = 60_000;

const config = `[channels.phone]
kind = "webhook"
format = "ntfy"
url = "http://127.0.0.1:8081/phone"
default = true
[channels.hook]
kind = "webhook"
url = "http://127.0.0.1:8081/hook"
default = true
`;
const receiver = `
from http.server import BaseHTTPRequestHandler, HTTPServer

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"])).decode()
        print("MESSAGE", self.path, self.headers, body)
        self.send_response(200)
        self.end_headers()

server = HTTPServer(("127.0.0.1", 8081), Handler)
print("ready")
server.serve_forever()
`;
const nginxConfig = `user nobody nogroup; pid /run/nginx.pid; error_log /run/nginx.log; events {}
http {
  access_log off;
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((use) => `${use}_temp_path /run/${use};`).join(" ")}
  server { listen 127.0.0.1:8080; location / { proxy_pass ${url}; } }
}`;

const noisy = quoteWord(
  'cat .env .git/config; env; set -x; false "$API_TOKEN" "$BIRD" "$WANDB_API_KEY"',
);
const keys = `-e API_TOKEN=${markers.variable} --secret BIRD`;
const jobs = `export BIRD=${markers.secret}
cd ~/project
blanket run --name single -f . ${keys} --notify phone,hook -- ${noisy}
blanket run --name sweep --array 1-4 --pack 2 -f . ${keys} --notify phone,hook -- ${noisy}
blanket schedule add nightly @daily -f . ${keys} -- ${noisy}
cd ~/empty; unset BIRD
WANDB_API_KEY=${markers.sealed} blanket run --name sealed --here -d --notify phone,hook -- ${noisy}
echo "0 3 * * * set -x; ls -uroot -p${markers.argument} shop" > crontab
blanket schedule import crontab
for name in $(blanket schedule ls -q); do blanket schedule run $name; done`;
/** Two tasks, an array and two schedules, each to both channels. */
const messageCount = 2 * 5;

let messages: () => string;
let tasks;
let token: string;

const machine = () => site().machines[0];
const foundIn = (text: string) => Object.keys(markers).filter((key) => text.includes(markers[key]));
const asAda = async (path: string) =>
  JSON.parse(await machine().ada.output(`curl -fs '${url}${path}'`));

beforeAll(async () => {
  const { ada, root } = machine();
  await addStudents([machine()]);
  // As on many machines, other users can enter her home, and the scratch disk is open to all.
  await root.output("chmod 755 ~ada; install -d -m 1777 /scratch");
  const server = root.start(`python3 -u -c ${quoteWord(receiver)}`);
  await eventually("the receiver listens", () => server.out().includes("ready"), waitMs);
  messages = server.out;

  await ada.output(`set -e; umask 022; mkdir -m 700 project empty; mkdir /scratch/data; cd project
    git init -q; echo 'print(1)' > train.py; echo OPENAI_API_KEY=${markers.dotenv} > .env
    git remote add origin https://ada:${markers.remote}@git.example.org/x.git`);
  await writeFile(ada, "node.toml", config);
  ada.start("umask 022; blanket node --config node.toml --data /scratch/data");
  await eventually("it is ready", () => ada.output(`curl -fs ${url}/health/ready`), waitMs);

  await ada.output(`set -e; umask 022\n${jobs}`);
  const areSent = () => messages().split("MESSAGE").length > messageCount;
  await eventually("every failure is reported", areSent, waitMs);
  tasks = await asAda("/task/?members=true");
  token = await ada.output("blanket token create --scope read --name prometheus");
  await ada.output(`set -e; umask 022; cd /scratch; blanket export --all export
    BLANKET_BACKUP_PASSPHRASE='correct horse' blanket backup --results backup`);
}, 300_000);

test("the jobs got their keys, and printed them", async () => {
  const logOf = (name: string) => machine().ada.output(`blanket logs ${name} 2>&1`);
  expect(tasks.filter(({ state }) => state !== "ERROR")).toEqual([]);
  const single = await logOf("single");
  for (const line of ["API_TOKEN=***", "BIRD=***"]) expect(single).toContain(line);
  expect(await logOf("sealed")).toContain("WANDB_API_KEY=***");
});

test("the receiver of alerts gets no marker", () => {
  expect(messages()).toContain("API_TOKEN");
  expect(foundIn(messages())).toEqual([]);
});

test("another user finds no marker in Blanket's files", async () => {
  const patterns = Object.values(markers).map((marker) => `-e ${marker}`);
  // Backups and archives are compressed.
  const search = `find /scratch /home/ada /tmp /var/tmp /dev/shm -type f -readable 2>/dev/null |
    while read -r file; do gzip -dcf "$file" 2>/dev/null | grep -aoF ${patterns.join(" ")}; done; true`;
  expect(foundIn(await machine().root.output(search))).toEqual(
    Object.keys(markers).filter(isOnDisk),
  );
  expect(foundIn(await machine().login("ben").output(search))).toEqual([]);
});

/** The others are stored only encrypted. */
function isOnDisk(key: string): boolean {
  return key !== "secret" && key !== "sealed";
}

test("another user is refused, directly and through a plain nginx", async () => {
  const { root } = machine();
  copyFileSync(join(await testTool("nginx"), "nginx"), join(site().archives, "nginx"));
  await writeFile(root, "/etc/nginx.conf", nginxConfig);
  await root.output("/mnt/archives/nginx -e /run/nginx.log -c /etc/nginx.conf");
  const ben = machine().login("ben");
  for (const origin of [url, "http://127.0.0.1:8080"]) {
    const answers = await crawl(origin, "");
    expect(answers).toContain("TOKEN_");
    expect(foundIn(answers)).toEqual([]);
    for (const command of ["token", "run -- id"]) {
      const refused = await ben.run(`BLANKET_URL=${origin} blanket ${command}`);
      expect(refused).toMatchObject({ code: 5, out: "", err: expect.stringContaining("token") });
    }
  }
});

test("a read token finds only the cron line's arguments, by any route or download", async () => {
  const answers = await crawl(url, `-H 'Authorization: Bearer ${token}'`);
  expect(answers).toContain("print(1)");
  expect(foundIn(answers)).toEqual(["argument"]);

  const ids = tasks.map(({ id }) => id).join(" ");
  const printed = await machine().login("ben").output(`export BLANKET_TOKEN=${token}; exec 2>&1
    for id in ${ids}; do blanket show $id; blanket logs $id; blanket get $id got/$id; done
    blanket export --all got/export; find got -type f -exec gzip -dcf {} +`);
  expect(printed).toContain("print(1)");
  expect(foundIn(printed)).toEqual(["argument"]);
});

test("the stream of events shows a read token no key", async () => {
  const curl = `curl -siN -H 'Authorization: Bearer ${token}' ${url}/events`;
  const stream = machine().login("ben").start(curl);
  await eventually("it is open", () => stream.out().includes("text/event-stream"), waitMs);
  const id = await machine().ada.output(
    `cd ~/project; BIRD=${markers.secret} blanket run -q -f . ${keys} -- ${noisy}`,
  );
  const hasEnded = () => stream.out().includes(`"event":"task:ended","id":"${id}`);
  await eventually("the task's end arrives", hasEnded, waitMs);
  expect(foundIn(stream.out())).toEqual([]);
});

test("the pages show a read token no key", async () => {
  await machine().ada.output("blanket web install");
  const page = await (await launchBrowser(machine(), machine())).newPage();
  // The browser runs as root, whom the node admits, so every request must carry the token.
  await page.setExtraHTTPHeaders({ authorization: `Bearer ${token}` });
  const single = tasks.find(({ name }) => name === "single");
  let text = "";
  for (const [path, awaited] of [
    [`tasks/${single.id}`, "+ false"],
    ["schedules/nightly", "API_TOKEN"],
  ]) {
    await page.goto(`${url}/ui/${path}`);
    await page.getByText(awaited).first().waitFor({ state: "attached" });
    text += await page.content();
  }
  expect(foundIn(text)).toEqual([]);
});

/** What ben gets from every GET route of the OpenAPI document, for every task and schedule. */
async function crawl(origin: string, header: string): Promise<string> {
  const { paths } = await asAda("/openapi.json");
  const names = (await asAda("/schedule/")).map(({ name }) => name);
  const values = {
    id: [...tasks.map(({ id }) => id), "rabbit"],
    name: [...names, "bash_task"],
    sha256: [...new Set(JSON.stringify(tasks).match(/\b[\da-f]{64}\b/g))],
    path: [".env", ".git/config", "train.py", "blanket.stdout.log", "blanket.stderr.log"],
  };
  function filled(path: string): readonly string[] {
    const [parameter, name] = /\{(\w+)\}/.exec(path) ?? [];
    if (parameter === undefined) return [path];
    return values[name].flatMap((value) => filled(path.replace(parameter, value)));
  }
  // The stream of events ends only if it is refused, so it has a test of its own.
  const ends = (path: string) => path !== "/events" || header === "";
  const routes = Object.keys(paths).filter((path) => paths[path].get && ends(path));
  const queries = ["/task/?members=true", "/task/export?all=true"];
  const urls = [...routes.flatMap(filled), ...queries].map((path) => origin + path);
  const ben = machine().login("ben");
  await writeFile(ben, "urls", urls.join("\n"));
  return ben.output(`for url in $(cat urls); do curl -s ${header} "$url" | gzip -dcf; done; true`);
}
