import { createHmac } from "node:crypto";

export const hookSecret = "wöol-and-cotton-4711";

/** A request as GitHub signs it. */
export function signed(payload: string | object, secret = hookSecret) {
  const isJson = typeof payload === "object" && !Buffer.isBuffer(payload);
  const body = Buffer.from(isJson ? JSON.stringify(payload) : payload);
  const digest = createHmac("sha256", secret).update(body).digest("hex");
  return { body, headers: { "x-hub-signature-256": `sha256=${digest}` } };
}

export function hookTable(name = "push", verify = "github"): string {
  return `\n[[hook]]\nname = "${name}"\nverify = "${verify}"\nsecret = "GIT_HOOK"\n`;
}
