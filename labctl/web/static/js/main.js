import { App } from "./app.js";
import { connect } from "./state/connection.js";
import { language } from "./state/language.js";
import { preferences } from "./state/preferences.js";
import { takeToken } from "./state/server.js";
import { onUpdate, state } from "./state/store.js";
import { html, render } from "./ui/html.js";

function draw() {
  document.documentElement.lang = language();
  document.documentElement.dataset.theme = preferences.theme;
  document.title = state.lab ? `${state.student?.name ?? state.lab} · labctl` : "labctl";
  render(
    html`
      <${App} />
    `,
    document.getElementById("page"),
  );
}

onUpdate(draw);
addEventListener("hashchange", () => takeToken() && connect());
takeToken();
connect();
draw();
