/** A cache of at most `sizeMax` values, which drops the oldest first. Errors are not cached. */
export function createCache<Value>(sizeMax: number): (key: string, make: () => Value) => Value {
  const values = new Map<string, Value>();
  return (key, make) => {
    const known = values.get(key);
    if (known !== undefined) return known;
    const made = make();
    if (values.size >= sizeMax) values.delete(values.keys().next().value ?? "");
    values.set(key, made);
    return made;
  };
}
