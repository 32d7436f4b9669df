/**
 * Goal: a machine that `add` has set up returns to its cluster after a power cut.
 * Method: machines of namespaces with real systemd, logind and sshd.
 */
import { describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

describe("machines with systemd", () => {
  const site = useMachines(["rabbit", "otter"]);

  test("a user service returns after a power cut", { tags: ["smoke"] }, async () => {
    const [rabbit, otter] = site().machines;
    rabbit.ada.start("blanket node", { terminal: true });
    await eventually("rabbit serves", () => rabbit.ada.output("blanket token"));

    const added = await rabbit.ada.run("blanket add otter");
    expect(added).toMatchObject({ code: 0, out: expect.stringContaining("otter has joined") });
    expect(await otter.ada.output("systemctl --user is-enabled blanket")).toBe("enabled");

    await otter.powerCut();
    await otter.boot();
    // Nobody logs in as ada there, so only lingering can start the node.
    const whoami = "blanket run -t node:otter --follow -- 'echo $(id -un)@$(uname -n)'";
    expect(await rabbit.ada.output(whoami)).toBe("ada@otter");
  });
});
