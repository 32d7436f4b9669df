import { loginOf } from "../../src/core/rights/rights.ts";
import { scheduleDefaults } from "../../src/core/spec/schedule-definition.ts";
import {
  submittedFilePath,
  submittedIncludesDirectory,
} from "../../src/core/spec/submitted-file.ts";
import { startGroupCluster } from "./group-cluster.ts";

/** A virtual cluster with accounts, in which people submit `./flow.toml`. `boss` is an admin. */
export async function startFileCluster(names = ["rabbit"], member = {}, byName = {}) {
  const lab = await startGroupCluster(names, { hasAccounts: true, ...member }, byName);
  await lab.apply("bash_task", 'command = "true"');

  function as(name: string, act, node?: string) {
    const actor = name === "boss" ? { owner: name, account: name } : loginOf(name);
    return lab.at((control) => {
      const personal = { ...control, ...control.asPerson(actor, control) };
      return act({ ...personal, ...control.actingAs(actor, personal) });
    }, node);
  }
  async function parts(toml: string, includes: Record<string, string> = {}) {
    const files = [await lab.upload(submittedFilePath, toml)];
    for (const [path, text] of Object.entries(includes))
      files.push(await lab.upload(`${submittedIncludesDirectory}/${path}`, text));
    return files;
  }
  async function taskOf(toml: string, { includes = {}, ...fields } = {}) {
    const files = await parts(toml, includes);
    return { type: "./flow.toml", environment: {}, tags: [], files, ...fields };
  }
  return {
    ...lab,
    as,
    parts,
    taskOf,
    async run(name: string, toml: string, fields = {}) {
      const submission = await taskOf(toml, fields);
      const { task, warnings } = await as(name, (api) => api.submit(submission, "local"));
      return { ...task, warnings };
    },
    async again(name: string, { id }, toml?: string, includes = {}) {
      const edit = toml === undefined ? {} : { files: await parts(toml, includes) };
      return as(name, (api) => api.retry(id, "local", false, undefined, { edit }));
    },
    async schedule(name: string, toml: string, fields = {}) {
      const definition = {
        ...scheduleDefaults,
        when: "@every 20s",
        task: await taskOf(toml, fields),
      };
      return as(name, (api) => api.setSchedule("often", { definition }, "local"));
    },
    /** The files that the latest command with this label found. */
    filesOf(label: string) {
      const { node, id } = lab.runsOf(label).at(-1);
      const all = Object.entries(lab.machines[node].files().contents(id));
      return Object.fromEntries(all.filter(([path]) => !path.startsWith("blanket.")));
    },
  };
}
