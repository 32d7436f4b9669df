import { isUntrusted } from "../../core/certificate.ts";

/** Explains the code of a failed TLS handshake, if it is about the server's certificate. */
export function certificateProblem(code = "", ca?: string): string | undefined {
  const subject = "the server's certificate";
  if (code === "CERT_HAS_EXPIRED") return `${subject} has expired; renew it`;
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return `${subject} does not match the host name; use a name that it lists`;
  if (!isUntrusted(code)) return undefined;
  return ca === undefined
    ? `${subject} is not trusted (${code}); set ca in the channel to its CA's file, or install that CA on the node's machine`
    : `${subject} is not signed by the channel's ca (${code}); correct or remove that key`;
}
