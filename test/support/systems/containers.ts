/** Nodes that run containers, as root or as a user who exists only for them. */

import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { launcher } from "../cli.ts";
import { eventually } from "../eventually.ts";
import { startTestNode, type TestNode } from "../node.ts";
import { clientsOf, type Environment, type System, systemDirectory } from "./box.ts";
import { importImage, type Podman } from "./podman.ts";

export const testerId = 25_000;

/** The user under which a node and the runtime's clients run. */
export interface Account extends Pick<System, "environment" | "run"> {
  readonly userId: number;
  /** The words to put before a command. */
  readonly prefix: readonly string[];
}

export function asRoot({ environment, run }: Podman): Account {
  return { userId: 0, prefix: [], environment, run };
}

/** A user with subordinate ids and storage of its own. The machine's accounts stay as they are. */
export async function asTester(podman: Podman): Promise<Account> {
  const home = join(podman.directory, "tester");
  mkdirSync(home, { mode: 0o700 });
  chownSync(home, testerId, testerId);
  const files = {
    passwd: `${readFileSync("/etc/passwd", "utf8")}tester:x:${testerId}:${testerId}::${home}:/bin/sh\n`,
    group: `${readFileSync("/etc/group", "utf8")}tester:x:${testerId}:\n`,
    subuid: "tester:200000:65536\n",
    subgid: "tester:200000:65536\n",
    "containers.conf": readFileSync(join(podman.directory, "containers.conf"), "utf8"),
    "storage.conf": readFileSync(join(podman.directory, "storage.conf"), "utf8"),
  };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(home, name), text.replaceAll(`"${podman.directory}/`, `"${home}/`));
  }
  const script = `for name in passwd group subuid subgid; do mount --bind "$HOME/$name" /etc/$name; done
    mount --make-rshared /
    cd / && exec setpriv --reuid ${testerId} --regid ${testerId} --clear-groups "$@"`;
  const prefix = ["unshare", "--mount", "sh", "-c", script, "sh"];
  const environment = {
    HOME: home,
    XDG_RUNTIME_DIR: home,
    CONTAINERS_CONF: join(home, "containers.conf"),
    CONTAINERS_STORAGE_CONF: join(home, "storage.conf"),
  };
  const run: System["run"] = (...argv) =>
    clientsOf(environment)("unshare", ...prefix.slice(1), ...argv);
  await importImage(run, join(podman.directory, "image.tar"), podman.image);
  return { userId: testerId, prefix, environment, run };
}

export interface ContainerNode {
  /** Replaced by `restart`. */
  node: TestNode;
  /** The node allows mounts below this directory. */
  readonly shared: string;
  readonly directory: string;
  /** Submits a command in the image. `more` goes on top of the submission. */
  submit(command: string, more?: Submission): Promise<string>;
  /** Submits a command and waits for its end. */
  run(command: string, more?: Submission): Promise<TaskView>;
  ended(id: string): Promise<TaskView>;
  /** Submits a command and waits until it has created the file `ready`. */
  start(command: string, more?: Submission): Promise<string>;
  pathOf(id: string, name: string): string;
  read(id: string, name?: string): string;
  restart(): Promise<void>;
}

interface Submission {
  readonly environment?: Environment;
  readonly [field: string]: unknown;
}

interface NodeSetup {
  readonly image: string;
  /** The top of the config file. */
  readonly config?: string;
  readonly runtime?: string;
  /** The extra lines of further types that run $DEFAULT_COMMAND, by name. */
  readonly types?: Readonly<Record<string, string>>;
}

export async function startContainerNode(account: Account, setup: NodeSetup) {
  const directory = systemDirectory("containers");
  const { image, config = "", runtime = "podman", types = {} } = setup;
  const at = (...names: string[]): string => join(directory, ...names);
  for (const name of ["data", "shared", "types"]) {
    mkdirSync(at(name));
    chownSync(at(name), account.userId, account.userId);
  }
  const table = `[container]\nruntime = "${runtime}"\nmounts = ["shared"]`;
  writeFileSync(at("config.toml"), `slots = 8\ntypes = ["types"]\n${config}\n${table}\n`);
  for (const [name, lines] of Object.entries(types)) {
    writeFileSync(at("types", `${name}.toml`), `command = 'eval "$DEFAULT_COMMAND"'\n${lines}\n`);
  }
  const own: ContainerNode = {
    node: await startTestNode({
      program: [...account.prefix, launcher],
      args: ["--config", at("config.toml"), "--listen", "127.0.0.1:0"],
      environment: account.environment,
      dataDirectory: at("data"),
    }),
    directory,
    shared: at("shared"),
    async submit(command, more = {}) {
      const environment = { DEFAULT_COMMAND: command, ...more.environment };
      return (await own.node.submit({ type: "bash_task", image, ...more, environment })).id;
    },
    run: async (command, more) => own.ended(await own.submit(command, more)),
    ended: (id) =>
      eventually(
        `${id} has ended`,
        () => own.node.task(id).then((task) => task.finishedAt !== null && task),
        90_000,
      ),
    async start(command, more) {
      const id = await own.submit(command, more);
      await eventually(`${id} is ready`, () => own.read(id, "ready") === "", 60_000);
      return id;
    },
    pathOf: (id, name) => at("data", "results", id, name),
    read: (id, name = "blanket.stdout.log") => readFileSync(own.pathOf(id, name), "utf8"),
    async restart() {
      own.node = await own.node.restart();
    },
  };
  return own;
}
