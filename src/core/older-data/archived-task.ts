// The archive holds each task as the REST API of its release showed it, without later fields.

/** The values of a task that uses none of the features that came after 0.1.0. */
const laterFields = {
  // Since 0.2.0.
  name: null,
  labels: {},
  requires: [],
  cwd: null,
  stdin: null,
  outputs: [],
  resources: {},
  usage: null,
  pool: null,
  driver: null,
  driverOptions: {},
  image: null,
  job: null,
  checkpointBytes: null,
  cleanups: [],
  cleanupOf: null,
  schedule: null,
  scheduledAt: null,
  group: null,
  parent: null,
  step: null,
  index: null,
  item: null,
  after: [],
  result: null,
  notify: null,
  notifications: [],
  retriedBy: null,
  // Since 0.3.0.
  actions: [],
  tty: false,
  interactive: false,
  here: false,
  ports: [],
  addresses: {},
  // Since 0.4.0.
  oomPolicy: null,
  gpuMemory: null,
  gpuModel: [],
  preemptible: false,
  // Since 0.5.0.
  killGrace: null,
  checkpointPaths: [],
  data: [],
};

interface Archived {
  readonly submittedBy: string;
  readonly attempts: readonly object[];
}

/** The view of an archived task, with a value for each field that its release did not know. */
export function withLaterFields<View extends Archived>(
  task: View,
  spec: { readonly retry: { readonly attempts: number } },
): View {
  const derived = { owner: task.submittedBy, retries: spec.retry.attempts - 1 };
  const attempts = task.attempts.map((each) => ({ usage: null, cause: null, ...each }));
  return { ...laterFields, ...derived, ...task, attempts };
}
