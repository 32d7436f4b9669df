import { render } from "preact";

import { App } from "./app/app.tsx";

import "./styles/tokens.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/controls.css";
import "./styles/content.css";

const root = document.querySelector("#app");
if (root !== null) render(<App />, root);
