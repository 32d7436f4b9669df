/**
 * Goal: a person's mail has their log, and reaches nobody else.
 * Method: a real root node with accounts, curl as real users, and a real SMTP server.
 */
import { chmodSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, onTestFinished, test } from "vitest";

import { makeCertificate } from "../support/certificate.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { startMailReceiver } from "../support/receivers.ts";
import { canRun } from "../support/systems/box.ts";
import { startSharedNode } from "../support/systems/shared-node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const root = { user: "root" } as const;

function onRcptTo({ address }, _session, done) {
  done(address.startsWith("bob@") ? new Error("no such user") : undefined);
}

async function start() {
  const tls = makeCertificate(await tempDirectory());
  const { port, mails, close } = await startMailReceiver(tls, { onRcptTo });
  onTestFinished(close);
  const server = `kind = "mail"\nhost = "127.0.0.1"\nport = ${port}\nca = "${tls.certificate}"
    user = "blanket"\npassword = "hunter2"\nfrom = "blanket@lab.test"`;
  const lab = await startSharedNode(
    { flow: `[steps.one]\ncommand = 'echo "canary of $(id -un)"; exit 3'` },
    `[channels.mail]\n${server}\nto = ["{owner}@lab.test", "ops@lab.test"]
    [channels.me]\n${server}\nto = ["{owner}"]`,
  );
  onTestFinished(lab.stop);
  const mailOf = (address: string) =>
    mails.filter(({ to }) => to.join() === address).map(({ raw }) => raw);
  return { ...lab, mails, mailOf };
}

describe("{owner}", () => {
  skipUnless(canRun("curl", "openssl"), "a box, curl and openssl");

  test("is filled from the caller's account", async () => {
    const { ask, call, mails, mailOf, directory } = await start();
    const flow = { type: "flow", notify: { to: ["mail"] } };
    const bounced = await ask({ user: "bob" }, "POST /task/", flow);
    await ask({ user: "alice" }, "POST /task/", flow);
    await eventually("all is sent or refused", async () => {
      expect(mails).toHaveLength(3);
      expect((await ask(root, `GET /task/${bounced.id}`)).notifications).toMatchObject([
        { state: "delivered" },
        {
          account: "bob",
          state: "pending",
          pausedUntil: expect.any(String),
          error: expect.stringContaining("no such user"),
        },
      ]);
      return true;
    });
    expect(mailOf("alice@lab.test").join()).toMatch(/exit code 3[^]*canary of alice/);
    expect(mailOf("ops@lab.test").join()).toContain("Subject: [blanket] alice: flow failed\r\n");
    expect(mailOf("ops@lab.test").join()).not.toMatch(/canary|exit code/);

    expect(await ask({ user: "boss" }, "POST /channel/me/test")).toMatchObject({ account: "boss" });
    expect(mailOf("boss@localhost")).toHaveLength(1);
    expect(await ask(root, "POST /channel/mail/test")).toMatchObject({ account: null });
    expect(await call(root, "POST /channel/me/test")).toMatchObject({ status: 503 });
    expect(await call({ user: "alice" }, "POST /channel/me/test")).toMatchObject({ status: 403 });

    const risks = async () =>
      (await ask(root, "GET /cluster/accounts/risks")).map(({ kind }) => kind);
    expect(await risks()).toContain("password-readable");
    chmodSync(join(directory, "node.conf"), 0o600);
    expect(await risks()).not.toContain("password-readable");
  });
});
