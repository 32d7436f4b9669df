import type { Submission } from "../../src/core/spec/submission.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { Clock } from "../../src/ports/clock.ts";
import { createQueueDriver } from "../doubles/queue-driver.ts";
import { simCapacity } from "../sim/host/machine.ts";
import { drivenTypes, simTypes } from "../sim/types.ts";
import { startVirtualCluster } from "./virtual-cluster.ts";

/** `desk` has no driver, `box` has containers, and `login` has two Slurm jobs and no slots. */
export async function startDriverCluster() {
  const [slurm, container] = [createQueueDriver("slurm", 2), createQueueDriver("container")];
  const config = { hasSlurm: true };
  const types = [...simTypes, ...drivenTypes];
  const cluster = await startVirtualCluster({
    desk: { types, tags: ["desk"] },
    box: { types, drivers: (clock: Clock) => [container.open(clock)] },
    login: {
      types,
      slots: 0,
      tags: ["hpc"],
      // Its jobs run elsewhere, and must not get this mask.
      capacity: {
        ...simCapacity,
        gpuMask: { variables: { CUDA_VISIBLE_DEVICES: "" }, isAmd: false },
      },
      drivers: (clock: Clock) => (config.hasSlurm ? [slurm.open(clock)] : []),
    },
  });
  const find = (id: string) => cluster.ask("desk", (control) => control.find(id));
  const submit = (fields: Partial<Submission>) => cluster.submit("desk", 10, fields);
  const untilReason = (id: string, part: string): Promise<TaskView> =>
    cluster.until(`${id} has the reason ${part}`, async () => {
      const task = await find(id);
      return task.reason?.includes(part) === true && task;
    });
  return {
    ...cluster,
    slurm,
    container,
    config,
    find,
    submit,
    untilReason,
    /** Submits a task, and waits until `desk` shows its job as pending. */
    queue: async (fields: Partial<Submission> = { driver: "slurm" }) =>
      untilReason((await submit(fields)).id, "is pending"),
  };
}
