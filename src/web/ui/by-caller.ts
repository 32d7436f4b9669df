/** Who did something. `name` is that of a token, or a reserved name for a caller without one. */
export function byCaller(name: string): string {
  if (name === "local") return "by a user on a node's own machine";
  return name === "anybody" ? "by a user without a token" : `by ${name}`;
}
