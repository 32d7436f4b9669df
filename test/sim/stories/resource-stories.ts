import type { Machine } from "../host/machine.ts";
import { gpuShare } from "../judge/capacity-rule.ts";
import { orderOf } from "../scene.ts";
import { begin, type Story } from "./story.ts";

/**
 * A daemon restarts while one task uses most of its machine and others wait for it. The second
 * time, the record of the running task is damaged.
 */
const restartedFullNode: Story = {
  machines: 3,
  async tell(scene) {
    const { ask, pass } = scene;
    const [machine] = (await begin(scene)) as [Machine];
    const submit = async (order: string, runMs: number): Promise<string> => {
      const more = { runMs, tags: [machine.name], resources: { cpus: 1_500, gpus: 1 } };
      const submission = orderOf("plain", order, more);
      return (await ask(machine, (control) => control.submit(submission, "user"))).task.id;
    };
    for (const isDamaged of [false, true]) {
      const id = await submit(`long-${isDamaged}`, 15_000);
      await pass(1_000);
      await submit(`short-${isDamaged}`, 50);
      machine.killDaemon();
      if (isDamaged) {
        machine.disk().damage("task", id);
      }
      machine.startDaemon();
      await pass(20_000);
    }
    await scene.rest();
  },
};

/** Shares and whole GPUs compete for one machine, whose daemon restarts in between. */
const sharedGpus: Story = {
  machines: 3,
  async tell(scene) {
    const [machine] = (await begin(scene)) as [Machine];
    const sizes = [
      gpuShare(700),
      gpuShare(400),
      gpuShare(600),
      gpuShare(400),
      { gpus: 2 },
      gpuShare(400),
      { gpus: 1 },
    ];
    for (const [index, resources] of sizes.entries()) {
      const submission = orderOf("plain", `gpu-${index}`, {
        runMs: 30_000,
        tags: [machine.name],
        resources,
      });
      await scene.ask(machine, (control) => control.submit(submission, "user"));
      await scene.pass(1_000);
      machine.killDaemon();
      machine.startDaemon();
      await scene.pass(8_000);
    }
    await scene.rest();
  },
};

export const resourceStories: Readonly<Record<string, Story>> = {
  "restarted-full-node": restartedFullNode,
  "shared-gpus": sharedGpus,
};
