import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { plainBody } from "./shared.ts";

export const showOpenapi = {
  method: "GET",
  path: "/openapi.json",
  isOpen: true,
  summary: "Get this API reference as an OpenAPI 3.1 document.",
  answers: {
    200: Type.Object(
      {
        openapi: Type.String({ examples: ["3.1.0"] }),
        paths: Type.Object({}, { additionalProperties: true }),
      },
      { additionalProperties: true },
    ),
  },
} as const satisfies Route;

export const showReference = {
  method: "GET",
  path: "/docs",
  isOpen: true,
  summary: "Get this API reference as an HTML page.",
  answers: { 200: plainBody("text/html", "The API reference.", "<!doctype html>\n") },
} as const satisfies Route;
