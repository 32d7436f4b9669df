import type { OperationCases } from "./case.ts";

export const linkCases: Readonly<Record<string, OperationCases>> = {
  "POST /token/link": {
    right: ["/token/link", 201],
    wrong: ["/token/link", "FIELD_INVALID", { scope: "read" }],
    boundary: ["/token/link", 201, {}],
  },
  "GET /token/link/{id}": {
    right: ["/token/link/3f9a0c51d27be684", 200],
    wrong: ["/token/link/1?code=2", "QUERY_INVALID"],
    boundary: ["/token/link/1", 200],
  },
  "POST /token/sign-out": {
    right: ["/token/sign-out", 200],
    wrong: ["/token/sign-out?id=1", "QUERY_INVALID"],
    boundary: ["/token/sign-out", 200, {}],
  },
  "POST /token/redeem": {
    right: ["/token/redeem", "LINK_INVALID", { code: "0".repeat(32) }],
    wrong: ["/token/redeem", "FIELD_INVALID", { code: "0", scope: "admin" }],
    boundary: ["/token/redeem", "LINK_INVALID", { code: "" }],
  },
};
