// Up to release 0.5.0, `blanket run` put the typed command in a comment before the script.

const start = "# blanket run: ";

/** The command in the comment, with spaces for its line breaks. */
export function commandInComment(script: string): string | undefined {
  return script.startsWith(start) ? script.slice(start.length).replace(/\n.*/s, "") : undefined;
}

export function withoutTypedComment(script: string): string {
  return script.startsWith(start) ? script.replace(/^.*\n/, "") : script;
}
