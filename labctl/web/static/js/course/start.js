// Starting an exercise, here or in the lab that it needs.
import { confirm } from "../actions/confirm.js";
import { openLab } from "../state/connection.js";
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { state } from "../state/store.js";
import { showView } from "../state/views.js";
import { LABCTL, showTerminal } from "../terminal/terminals.js";
import { html } from "../ui/html.js";
import { Loaded } from "../ui/problem.js";
import { Prose } from "../ui/prose.js";

export const STARTING = ["course.start", "course.continue"];

// Any earlier, the view would ask for the exercise that the start is ending.
const onStart = () => showView("exercise");

/** What a new lab of virtual machines takes, or why it does not fit on this host. */
function Offer({ name }) {
  const offer = useQuery(ofLab("course/offer"), { query: { name } });
  return html`
    <${Loaded} query=${offer}>
      ${({ forecast, up }) =>
        forecast &&
        html`
          <p data-forecast><${Prose} text=${forecast} /></p>
          <p><code>${`labctl ${up.join(" ")}`}</code></p>
        `}
    <//>
  `;
}

/** Takes an entry of the course's listing, or the result of nextOf(). */
export async function startExercise({ id, title, needs, track }) {
  if (id === state.course.active) return showView("exercise");
  const started = needs
    ? await confirm(
        { action: "course.continue", name: id },
        {
          title: t("This exercise needs another lab"),
          text: t(
            "“{title}” cannot run in this lab. Requirement: {needs}. labctl can start a suitable lab next to this one and continue there. That may take several minutes; your progress is kept.",
            { title, needs },
          ),
          details: html`
            <${Offer} name=${id} />
          `,
          verb: t("Continue in that lab"),
          kind: "primary",
          onStart,
        },
      )
    : await confirm(
        { action: "course.start", name: track ?? id },
        {
          title: t("Start “{title}”?", { title }),
          text: t(
            "The lab is reset to the starting state of this exercise. Your progress in the course is kept.",
          ),
          verb: t("Start"),
          kind: "primary",
          onStart,
        },
      );
  if (!started?.exercise) return;
  if (started.lab !== state.lab) openLab(started.lab);
  showTerminal(started.exercise.on_host ? LABCTL : started.exercise.node);
}

export const restartExercise = ({ id, title }) =>
  confirm(
    { action: "course.start", name: id, reset: true },
    {
      title: t("Restart “{title}”?", { title }),
      text: t("Your work on the nodes is discarded, and the exercise begins again."),
      verb: t("Restart"),
    },
  );

export const finishExercise = ({ title }) =>
  confirm(
    { action: "course.finish" },
    {
      title: t("End “{title}”?", { title }),
      text: t("The exercise's changes to the lab are discarded. Your progress in the course is kept."),
      verb: t("End the exercise"),
    },
  );

/** The next exercise of a day or of "path" that is not passed, preferring those that this lab can run. */
export function nextOf(listing, target) {
  const all =
    target === "path" ? listing.path_ahead : listing.days.find((day) => day.id === target)?.exercises;
  const open = (all ?? []).filter((exercise) => exercise.state !== "done");
  const next = open.find((exercise) => !exercise.needs) ?? open[0];
  // Starting it by its track makes the course suggest the same track afterwards.
  return next && { ...next, track: target };
}
