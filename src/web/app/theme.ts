import { effect, signal } from "@preact/signals";

const key = "blanket theme";
const system = matchMedia("(prefers-color-scheme: dark)");

const stored = (): "light" | "dark" => {
  const chosen = localStorage.getItem(key);
  if (chosen === "light" || chosen === "dark") return chosen;
  return system.matches ? "dark" : "light";
};

/** Follows the system until the user chooses the other theme. */
export const theme = signal(stored());

system.addEventListener("change", () => (theme.value = stored()));
effect(() => void (document.documentElement.dataset["theme"] = theme.value));

export function toggleTheme(): void {
  const next = theme.value === "dark" ? "light" : "dark";
  if ((next === "dark") === system.matches) localStorage.removeItem(key);
  else localStorage.setItem(key, next);
  theme.value = next;
}
