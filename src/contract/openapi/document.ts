import type { Route } from "../rest/route.ts";
import { ErrorAnswer } from "../routes/shared.ts";
import { createComponents } from "./components.ts";
import type { JsonSchema } from "./json-schema.ts";
import { accessToken, describeOperation, type Operation } from "./operation.ts";

/** The subset of OpenAPI 3.1 that Blanket generates and reads. */
export interface OpenapiDocument {
  readonly openapi: string;
  readonly info: {
    readonly title: string;
    readonly version: string;
    readonly description: string;
    readonly license: { readonly name: string; readonly identifier: string };
  };
  readonly servers: readonly { readonly url: string }[];
  /** Operations by path (`/task/{id}`) and method (`get`), in the order of their routes. */
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, JsonSchema>>;
    readonly securitySchemes: Readonly<Record<string, Readonly<Record<string, string>>>>;
  };
}

const bearer = {
  type: "http",
  scheme: "bearer",
  description: "Required from other machines. Create a token with `blanket token create`.",
};

export function describeRoutes(routes: readonly Route[], version: string): OpenapiDocument {
  const components = createComponents();
  const paths: Record<string, Record<string, Operation>> = {};
  components.refer(ErrorAnswer as JsonSchema);
  for (const route of routes) {
    const path = route.path.replaceAll(/:(\w+)/g, "{$1}").replace("*", "{path}");
    const operations = (paths[path] ??= {});
    operations[route.method.toLowerCase()] = describeOperation(route, components);
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "Blanket",
      version,
      description:
        "Blanket runs commands on your machines. Every node of a cluster serves the same API.",
      license: { name: "MIT", identifier: "MIT" },
    },
    servers: [{ url: "/" }],
    paths,
    components: { schemas: components.schemas, securitySchemes: { [accessToken]: bearer } },
  };
}
