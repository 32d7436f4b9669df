/** The spellings of a type file's extension, in order of precedence. */
export const typeExtensions: readonly string[] = [".toml", ".TOML", ".Toml"];

/** The type name of a file. Undefined for other files, and for editors' temporary dotfiles. */
export function typeNameOf(file: string): string | undefined {
  const extension = typeExtensions.find((each) => file.endsWith(each));
  if (extension === undefined || file.startsWith(".")) return undefined;
  return file.slice(0, -extension.length);
}

/** Whether a file that is not a type file was probably meant as one. Notepad appends `.txt`. */
export function isMisnamed(file: string): boolean {
  return typeNameOf(file) === undefined && /^[^.].*\.toml(?:\.txt)?$/i.test(file);
}
