// Files that often hold keys, and that no uploaded directory takes along unasked.

/**
 * `.git` has the passwords of remotes, and is a file in a submodule or a worktree. A directory
 * named `.env` is usually a virtual environment.
 */
export function privateKind(
  name: string,
  isDirectory: boolean,
  isTracked: () => boolean,
): "repository" | "dotenv" | undefined {
  if (name === ".git") return "repository";
  const isDotenv = !isDirectory && (name === ".env" || name.startsWith(".env."));
  return isDotenv && !isTracked() ? "dotenv" : undefined;
}
