import { fileURLToPath } from "node:url";

import { createClient } from "../../client/client.ts";
import { policies, withRetries } from "../../client/retry.ts";
import type { NewTask } from "../../client/submit.ts";
import { undefinedIf } from "../../core/errors.ts";
import { readTypes } from "../apply/read-types.ts";

/** The path is the same from `src/` and from `dist/`. */
const demoTypes = fileURLToPath(new URL("../../../task-types/demo", import.meta.url));

const tasks: readonly NewTask[] = [
  { type: "build-report", name: "quarterly-report", labels: { team: "data" } },
  {
    type: "import-invoices",
    name: "november-invoices",
    environment: { MONTH: "2026-11" },
    labels: { team: "billing" },
  },
  { type: "render-video", name: "launch-video", labels: { team: "studio" } },
  // It needs more memory than this.
  {
    type: "render-video",
    name: "launch-teaser",
    resources: { cpus: 0.25, memory: "8MB" },
    labels: { team: "studio" },
  },
  { type: "sales-pipeline", name: "daily-sales", labels: { team: "data" } },
  // No node of the demo has this tag.
  { type: "train-model", name: "fine-tune-large", tags: ["gpu"], labels: { team: "ml" } },
  {
    type: "train-model",
    name: "learning-rate-sweep",
    labels: { team: "ml" },
    priority: -1,
    array: {
      matrix: {
        BATCH_SIZE: [32, 64, 128, 256, 512, 1_024],
        LEARNING_RATE: [0.0001, 0.0003, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3],
      },
      maxParallel: 4,
    },
  },
  {
    type: "build-report",
    name: "sweep-report",
    environment: { TITLE: "Revenue forecast" },
    afterAny: ["learning-rate-sweep"],
    labels: { team: "ml" },
  },
  ...["acme", "globex", "initech", "umbrella", "hooli", "wonka"].map((customer) => ({
    type: "export-customer",
    name: `export-${customer}`,
    environment: { CUSTOMER: customer },
    labels: { team: "data" },
  })),
];

/** These would otherwise have no run to show for a while. */
const schedulesRunAtOnce = ["nightly-backup", "sync-inventory"];

const patiently = (send: () => Promise<unknown>) => withRetries(policies.newCluster, send);

/** Applies the sample types, with their schedules, puts a data set and submits the tasks. */
export async function startDemo(url: string): Promise<void> {
  const client = createClient({ url });
  try {
    for (const { name, toml } of await readTypes([demoTypes])) {
      await patiently(() => client.applyTaskType(name, { toml, uploads: [] }, { dryRun: false }));
    }
    await patiently(() => client.putData("sales", `${demoTypes}/sales.csv`));
    for (const task of tasks)
      await patiently(() => client.submit({ ...task, key: `demo-${task.name}` }));
    // A tick may have come first.
    for (const name of schedulesRunAtOnce)
      await patiently(() => client.runSchedule(name).catch(undefinedIf("TRANSITION_ILLEGAL")));
  } finally {
    client.close();
  }
}
