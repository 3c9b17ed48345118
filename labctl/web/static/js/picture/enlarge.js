// Gives the details or the timeline the whole height of the page.
import { t } from "../state/language.js";
import { prefer, preferences } from "../state/preferences.js";
import { IconButton } from "../ui/controls.js";
import { html } from "../ui/html.js";

export function Enlarge() {
  const { largeDetails } = preferences;
  return html`
    <${IconButton}
      icon="enlarge"
      label=${t("Use the full height")}
      data-do="enlarge"
      aria-pressed=${largeDetails}
      onClick=${() => prefer({ largeDetails: !largeDetails })}
    />
  `;
}
