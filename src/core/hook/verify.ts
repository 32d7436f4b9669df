import { joined } from "../bytes.ts";
import { orUndefined } from "../errors.ts";
import { hexOf } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Scheme } from "../task-type/hook-table.ts";
import type { HookRequest } from "./hook.ts";
import { formPayload } from "./payload.ts";

/** Injected, so that core has no platform dependency. */
export interface Signer {
  /** HMAC-SHA256. */
  hmac(key: Uint8Array, data: Uint8Array): Uint8Array;
  /** Its duration does not depend on where the texts differ. */
  isEqual(a: string, b: string): boolean;
}

export type Verdict =
  /** Deliveries with the same `identity` are one event. Without it, each is its own. */
  | { readonly kind: "verified"; readonly identity: string | Uint8Array | undefined }
  | { readonly kind: "rejected"; readonly reason: string };

interface Check extends HookRequest {
  readonly signer: Signer;
  /** It has no `secretFault`. */
  readonly secret: string;
  /** Unix milliseconds. */
  readonly now: number;
}

const proofHeaders: Readonly<Record<Scheme, string>> = {
  github: "X-Hub-Signature-256",
  gitea: "X-Gitea-Signature",
  gitlab: "X-Gitlab-Token",
  standard: "Webhook-Signature",
  token: "Authorization",
};

/** A reason never quotes the request, which anybody may have sent. */
export function verifyDelivery(scheme: Scheme, given: Check): Verdict {
  const check = scheme === "standard" ? withStandardNames(given) : given;
  const header = proofHeaders[scheme];
  const proof = check.headers[header.toLowerCase()];
  if (!proof) return rejected(`the header ${header} is missing; give the sender the hook's secret`);
  return (
    verifiers[scheme](proof, check) ??
    rejected(`the header ${header} does not match; check that the sender has the hook's secret`)
  );
}

/** Svix, from which the standard comes, sends the same three headers under its own names. */
function withStandardNames(check: Check): Check {
  const { headers } = check;
  if (headers["webhook-signature"] || !headers["svix-signature"]) return check;
  const names = ["id", "timestamp", "signature"];
  const renamed = names.map((name) => [`webhook-${name}`, headers[`svix-${name}`]]);
  return { ...check, headers: Object.fromEntries(renamed) };
}

/** Each returns undefined if the proof is wrong. */
const verifiers: Readonly<Record<Scheme, (proof: string, check: Check) => Verdict | undefined>> = {
  github: (proof, check) => verifyBody(proof.replace(/^sha256=/, ""), check),
  gitea(proof, check) {
    // Unlike GitHub, Gitea signs the JSON before it puts it into a form.
    const json = formPayload(check.body);
    return verifyBody(proof, json === undefined ? check : { ...check, body: utf8(json) });
  },
  gitlab(proof, { signer, secret, headers, body }) {
    if (!signer.isEqual(proof, secret)) return undefined;
    // Events that cause each other share this id, so it is not enough by itself.
    const event = headers["x-gitlab-event-uuid"];
    return verified(headers["idempotency-key"] || (event && joined(utf8(event), body)));
  },
  standard: verifyStandard,
  token: (proof, { signer, secret, headers }) =>
    signer.isEqual(proof.replace(/^bearer +/i, ""), secret)
      ? verified(headers["idempotency-key"] || headers["webhook-id"])
      : undefined,
};

/** The sender's delivery id is not signed, so whoever replays the body could change it. */
function verifyBody(proof: string, { signer, secret, body }: Check): Verdict | undefined {
  const expected = hexOf(signer.hmac(utf8(secret), body));
  return signer.isEqual(proof.toLowerCase(), expected) ? verified(body) : undefined;
}

/** @see https://www.standardwebhooks.com */
function verifyStandard(proof: string, check: Check): Verdict | undefined {
  const { signer, secret, headers, body, now } = check;
  const { "webhook-id": id, "webhook-timestamp": seconds = "" } = headers;
  if (!id || !/^\d{1,12}$/.test(seconds)) {
    return rejected("the headers Webhook-Id and Webhook-Timestamp (Unix seconds) are required");
  }
  const key = standardKey(secret);
  if (key === undefined) return undefined;
  const digest = signer.hmac(key, joined(utf8(`${id}.${seconds}.`), body));
  const expected = `v1,${digest.toBase64()}`;
  // A sender that is changing its secret sends a signature for each.
  const signatures = proof.split(" ").filter(({ length }) => length === expected.length);
  if (!signatures.some((each) => signer.isEqual(each, expected))) return undefined;
  if (Math.abs(now - Number(seconds) * 1_000) <= limits.hookClockSkewMsMax) return verified(id);
  return rejected(
    `Webhook-Timestamp is more than ${limits.hookClockSkewMsMax / 60_000} minutes from this node's time; check both clocks`,
  );
}

function standardKey(secret: string): Uint8Array | undefined {
  const key = orUndefined(() => Uint8Array.fromBase64(secret.replace(/^whsec_/, "")));
  return key?.length ? key : undefined;
}

/** Completes "the secret NAME …", if nothing can be verified with this value. */
export function secretFault(scheme: Scheme, secret: string): string | undefined {
  if (secret === "") return "is not set";
  if (scheme !== "standard" || standardKey(secret) !== undefined) return undefined;
  return "must be base64, with or without whsec_ in front";
}

function verified(identity: string | Uint8Array | undefined): Verdict {
  return { kind: "verified", identity: identity === "" ? undefined : identity };
}

function rejected(reason: string): Verdict {
  return { kind: "rejected", reason };
}

function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
