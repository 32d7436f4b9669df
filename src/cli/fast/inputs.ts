import { listInputs } from "../groups/inputs.ts";

/**
 * `blanket inputs` without oclif. Returns undefined if there is anything to say on stderr, so that
 * the full command says it.
 */
export async function fastInputs(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<Buffer | undefined> {
  const words = argv.filter((word) => word !== "-0");
  const [step, pattern] = words;
  if (!step || words.length > 2 || words.some((word) => /^(?:-|$)/.test(word))) return undefined;
  const wanted = { step, pattern, null: words.length < argv.length };
  const listed = await listInputs(wanted, environment, process.cwd()).catch(() => undefined);
  return listed?.warnings.length === 0 && !isTerminal() ? listed.paths : undefined;
}

/** A terminal gets the names escaped. */
function isTerminal(): boolean {
  return process.getBuiltinModule("node:fs").fstatSync(1).isCharacterDevice();
}
