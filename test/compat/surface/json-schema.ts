import { input, merge, offer, type Interface } from "./compare.ts";

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: boolean | Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

export interface SchemaOptions {
  /** A required input is a demand on the caller. A required output is a promise to the caller. */
  readonly direction: "input" | "output";
  /** The targets of `$ref`, by name. */
  readonly named?: Readonly<Record<string, Schema>>;
}

/** Lists every field, type and enum value by its path. The branches of a union share one path. */
export function describeSchema(root: string, top: Schema, options: SchemaOptions): Interface {
  const parts = [offer(root)];

  function visit(path: string, schema: Schema, references: readonly string[]): void {
    const values = schema.enum ?? ("const" in schema ? [schema.const] : []);
    parts.push(offer(...values.map((value) => `${path} = ${JSON.stringify(value)}`)));
    parts.push(offer(...[schema.type ?? []].flat().map((type) => `${path}: ${type}`)));

    const name = schema.$ref?.split("/").at(-1);
    if (name !== undefined && !references.includes(name)) {
      const target = options.named?.[name];
      if (target === undefined) throw new Error(`${path} refers to the unknown schema ${name}`);
      visit(path, target, [...references, name]);
    }
    for (const [suffix, child] of children(schema)) {
      parts.push(offer(path + suffix));
      visit(path + suffix, child, references);
    }
    for (const field of schema.required ?? []) {
      const line = `${path}.${field}`;
      const isInput = options.direction === "input";
      parts.push(isInput ? input(path, line, true) : offer(`${line} is always present`));
    }
  }

  visit(root, top, []);
  return merge(parts);
}

function children(schema: Schema): (readonly [suffix: string, child: Schema])[] {
  const { properties = {}, patternProperties = {}, anyOf = [], oneOf = [], allOf = [] } = schema;
  const mapValues = [...Object.values(patternProperties), schema.additionalProperties].filter(
    (value) => typeof value === "object",
  );
  return [
    ...Object.entries(properties).map(([name, child]) => [`.${name}`, child] as const),
    ...mapValues.map((child) => [".*", child] as const),
    ...(schema.items === undefined ? [] : [["[]", schema.items] as const]),
    ...[...anyOf, ...oneOf, ...allOf].map((branch) => ["", branch] as const),
  ];
}
