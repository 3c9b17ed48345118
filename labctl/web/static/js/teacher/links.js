// The students' links, to copy or to replace.
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { request } from "../state/server.js";
import { update } from "../state/store.js";
import { Button } from "../ui/controls.js";
import { CopyButton } from "../ui/copy.js";
import { Dialog } from "../ui/dialog.js";
import { html, useState } from "../ui/html.js";
import { Pending } from "./dialogs.js";
import { Failure } from "./table.js";

export function LinksDialog() {
  const { data, problem, retry } = useQuery("api/links");
  const [failure, setFailure] = useState(null);
  function renew(student) {
    setFailure(null);
    request("POST", "api/links/renew", { body: { student } }).then(retry, (error) =>
      setFailure(error.problem),
    );
  }
  return html`
    <${Dialog} name="links" title=${t("Students' links")} wide onClose=${() => update({ dialog: null })}>
      <p>
        ${t(
          "A link gives access to a lab. Send each student only their own, and do not show this list on a projector.",
        )}
      </p>
      ${failure &&
      html`
        <${Failure} problem=${failure} />
      `}
      ${data
        ? html`
            <table class="links">
              <tbody>
                ${data.students.map(
                  (student) => html`
                    <${Link} key=${student.id} ...${student} renew=${renew} />
                  `,
                )}
              </tbody>
            </table>
          `
        : html`
            <${Pending} problem=${problem} />
          `}
    <//>
  `;
}

function Link({ id, name, url, renew }) {
  const [asking, setAsking] = useState(false);
  function agree() {
    setAsking(false);
    renew(id);
  }
  return html`
    <tr data-link=${id}>
      <th scope="row">${id} ${name}</th>
      <td>
        ${asking
          ? t("The link stops working, and a new one replaces it. The lab is kept.")
          : html`
              <span class="url">${url}</span>
            `}
      </td>
      <td>
        <div class="row">
          ${asking
            ? html`
                <${Button} onClick=${() => setAsking(false)}>${t("Cancel")}<//>
                <${Button} kind="danger" data-do="agree" onClick=${agree}>${t("Revoke")}<//>
              `
            : html`
                <${CopyButton} text=${url} />
                <${Button}
                  data-do="revoke"
                  aria-label=${`${t("Revoke")}: ${name}`}
                  onClick=${() => setAsking(true)}
                >
                  ${t("Revoke")}
                <//>
              `}
        </div>
      </td>
    </tr>
  `;
}
