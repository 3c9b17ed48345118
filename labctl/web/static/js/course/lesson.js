// A lesson: predict, break, watch, explain.
import { Progress } from "../actions/progress.js";
import { client, noteSeen, open } from "../service/client.js";
import { Periods } from "../service/view.js";
import { seconds, t } from "../state/language.js";
import { run, runningOperation } from "../state/operations.js";
import { labRuns, state } from "../state/store.js";
import { Button, Facts, Notice, Section } from "../ui/controls.js";
import { html, useEffect, useState } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { Prose } from "../ui/prose.js";
import { Review, useNextExercise } from "./debrief.js";
import { startExercise } from "./start.js";

let watchedAttempt;

/** heading, children: what every exercise shows above and below its tasks. */
export function Lesson({ exercise, listing, tools, heading, children }) {
  const { choices, service, result } = exercise.experiment;
  const [choice, setChoice] = useState(null);
  const running = runningOperation("course.predict");
  const next = useNextExercise(exercise, listing);
  useEffect(() => {
    if (watchedAttempt !== state.course.started) {
      watchedAttempt = state.course.started;
      client().periods = [];
      open(service);
    }
    const timer = setInterval(noteSeen, 500);
    return () => clearInterval(timer);
  }, []);

  // An interruption may have come between the measurement and the pass. Another prediction completes it.
  const isPassed =
    state.course.passed ||
    listing.data?.exercises.some((entry) => entry.id === exercise.id && entry.state === "done");
  const isExplained = result && isPassed && !running;
  const footer = isExplained
    ? next &&
      html`
        <${Button} kind="primary grow" icon="play" data-do="start-next" onClick=${() => startExercise(next)}>
          ${t("Next exercise")}
        <//>
      `
    : html`
        <${Button}
          kind="primary grow"
          icon="play"
          data-do="predict"
          disabled=${!choice || Boolean(running) || !labRuns()}
          onClick=${() => run({ action: "course.predict", choice })}
        >
          ${t("Break it and watch")}
        <//>
      `;
  return html`
    <${Panel} title=${t("Lesson")} tools=${tools} footer=${footer}>
      ${heading}
      ${running
        ? html`
            <${Progress} operation=${running} title=${t("Watch the picture, and who answers")} />
          `
        : isExplained
          ? html`
              <${Explanation} choices=${choices} result=${result} />
            `
          : html`
              <${Question}
                text=${exercise.tasks[0]}
                choices=${choices}
                choice=${choice}
                onChoose=${setChoice}
              />
            `}
      ${client().periods.length > 0 &&
      html`
        <${Periods} periods=${client().periods} timed=${false} />
        <p class="small muted">
          ${t("These are this page's requests. Unlike a customer, it reaches both sides of a split.")}
        </p>
      `}
      ${isExplained &&
      html`
        <${Review} exercise=${exercise} />
      `}
      ${children}
    <//>
  `;
}

function Question({ text, choices, choice, onChoose }) {
  return html`
    <div class="stack" role="radiogroup" aria-labelledby="question">
      <b id="question"><${Prose} text=${text} /></b>
      ${choices.map(
        (label, index) => html`
          <label class="task prediction" data-choice=${index + 1}>
            <input
              type="radio"
              name="prediction"
              checked=${choice === index + 1}
              onChange=${() => onChoose(index + 1)}
            />
            <span><${Prose} text=${label} inControl /></span>
          </label>
        `,
      )}
      <p class="small muted">${t("Choose what you expect. A wrong prediction costs nothing.")}</p>
    </div>
  `;
}

function Explanation({ choices, result: { prediction, answer, events, explanation } }) {
  const isRight = prediction === answer;
  return html`
    <${Notice} tone=${isRight ? "good" : "info"} role="status" data-prediction=${isRight ? "right" : "wrong"}>
      <b>${isRight ? t("Your prediction was right.") : t("It turned out differently.")}</b>
      <p><${Prose} text=${choices[answer - 1]} /></p>
    <//>
    ${explanation.map(
      (paragraph) => html`
        <p><${Prose} text=${paragraph} /></p>
      `,
    )}
    <${Section} title=${t("Measured in your lab, from the fault")}>
      <${Facts} rows=${events.map((event) => [seconds(event.seconds), event.message])} />
    <//>
  `;
}
