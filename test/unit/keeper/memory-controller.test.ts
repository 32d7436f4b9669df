import { expect, it } from "vitest";

import { lacksMemoryController } from "../../../src/keeper/limits/detect.ts";

// raspberrypi/linux#1198 and #6980.
it.each([
  ["disabled", { cgroups: "cpu\t0\t9\t1\nmemory\t0\t1\t0\n" }, true],
  ["in v1", { cgroups: "memory\t4\t8\t1\n", controllers: "\n" }, false],
  ["only in v2", { cgroups: "cpu\t0\t9\t1\n", controllers: "cpu memory\n" }, false],
  ["listed nowhere", { cgroups: "cpu\t0\t9\t1\n", controllers: "cpu pids\n" }, true],
  ["not delegated to a container", { controllers: "pids\n", type: "domain\n" }, false],
  ["unknown", {}, false],
])("blames the kernel or not if the controller is %s", (_name, files, expected) => {
  expect(lacksMemoryController((path) => files[path.replace(/.*\W/, "")])).toBe(expected);
});
