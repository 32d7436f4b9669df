import { render } from "preact";

import { App } from "./app/app.tsx";

import "./styles/tokens.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/controls.css";
import "./styles/content.css";

// With the locale `C` or `en_US@posix`, a browser reports a language that `Intl` rejects. Libraries
// such as uPlot pass it on while they load. `Intl`'s own default is always valid.
try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  const { locale } = new Intl.NumberFormat().resolvedOptions();
  Object.defineProperty(navigator, "language", { value: locale });
}

const root = document.querySelector("#app");
if (root !== null) render(<App />, root);
