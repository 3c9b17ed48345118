// The active exercise, or the one that is being started.
import { Progress } from "../actions/progress.js";
import { openLab } from "../state/connection.js";
import { t } from "../state/language.js";
import { lastOperation, run, runningOperation } from "../state/operations.js";
import { useQuery } from "../state/query.js";
import { ofLab } from "../state/server.js";
import { labRuns, state } from "../state/store.js";
import { showView } from "../state/views.js";
import { Button, IconButton, Notice, Section } from "../ui/controls.js";
import { html } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { Loaded } from "../ui/problem.js";
import { Prose } from "../ui/prose.js";
import { Debrief } from "./debrief.js";
import { ExampleButton, ExampleOffer } from "./example.js";
import { Hints, Revealed, Solution, showSolution } from "./help.js";
import { Lesson, Question } from "./lesson.js";
import { NextUp } from "./listing.js";
import { Manual } from "./manuals.js";
import { finishExercise, restartExercise } from "./start.js";
import { Tasks, UpcomingTasks } from "./tasks.js";

/** assignment: see useAssignment(). */
export function ExerciseView({ listing, assignment: { exercise, start, held, query, changing } }) {
  if (start)
    return html`
      <${Briefing} exercise=${start.exercise} />
    `;
  if (exercise)
    return html`
      <${Exercise} exercise=${exercise} listing=${listing} isReading=${Boolean(held)} />
    `;
  const title =
    changing?.action === "course.finish" ? t("Ending the exercise") : t("Preparing the lab for the exercise");
  return html`
    <${Panel} title=${t("Exercise")}>
      ${changing
        ? html`
            <${Progress} operation=${changing} title=${title} />
          `
        : state.course?.active
          ? html`
              <${Loaded} query=${{ ...query, data: null }} />
            `
          : html`
              <p class="muted">${t("No exercise is in progress.")}</p>
              <${Loaded} query=${listing}>
                ${(data) => html`
                  <${NextUp} listing=${data} />
                `}
              <//>
            `}
    <//>
  `;
}

/** The text of an exercise while its lab is being prepared. */
function Briefing({ exercise }) {
  const { experiment, tasks } = exercise;
  return html`
    <${Panel} title=${experiment ? t("Lesson") : t("Exercise")}>
      <div class="stack" data-briefing=${exercise.id}>
        <${Title} exercise=${exercise} />
        <p class="aim"><${Prose} text=${exercise.aim} /></p>
      </div>
      ${experiment
        ? html`
            <${Question} exercise=${exercise} />
          `
        : html`
            <${UpcomingTasks} tasks=${tasks} />
          `}
      <${Notes} exercise=${exercise} />
      <${Reading} exercise=${exercise} />
    <//>
  `;
}

function Notes({ exercise }) {
  return exercise.notes.map(
    (note) => html`
      <${Notice} tone="neutral">
        <p class="small"><${Prose} text=${note} /></p>
      <//>
    `,
  );
}

/** The newest result of an action, if it belongs to the current attempt. */
function ofAttempt(action) {
  const operation = lastOperation(action);
  const current =
    operation?.result?.exercise === state.course.active && operation.started >= state.course.started;
  return current ? operation : null;
}

/** isReading: the worked example is still beside the tasks, as during the start. */
function Exercise({ exercise, listing, isReading }) {
  const { passed, revision } = state.course;
  const hints = useQuery(ofLab("course/hints"), { revision });
  const hint = ofAttempt("course.hint");
  // The operation's result arrives first, but lacks hints that the command line reveals later.
  const shownHints = [hint?.result.hints ?? [], hints.data?.hints ?? []].reduce((a, b) =>
    b.length > a.length ? b : a,
  );
  const check = ofAttempt("course.check");
  const solution = ofAttempt("course.solve");
  const checking = runningOperation("course.check");
  const solving = runningOperation("course.solve");
  const unavailable = !labRuns() || Boolean(checking || solving || runningOperation("course.predict"));

  const tools = html`
    ${exercise.example &&
    !isReading &&
    html`
      <${ExampleButton} />
    `}
    <${IconButton}
      icon="restart"
      label=${t("Restart the exercise")}
      data-do="restart"
      disabled=${unavailable}
      onClick=${() => restartExercise(exercise)}
    />
    <${IconButton}
      icon="stop"
      label=${t("End the exercise")}
      data-do="finish"
      disabled=${unavailable}
      onClick=${() => finishExercise(exercise)}
    />
  `;
  const notes = Notes({ exercise });
  if (exercise.experiment)
    return html`
      <${Lesson}
        key=${state.course.started}
        exercise=${exercise}
        listing=${listing}
        tools=${tools}
        heading=${Heading({ exercise })}
      >
        ${notes}
        <${Reading} exercise=${exercise} />
      <//>
    `;
  const footer =
    !passed &&
    html`
      <${Button}
        kind="primary grow"
        icon="check"
        data-do="check"
        disabled=${unavailable}
        onClick=${() => run({ action: "course.check" })}
      >
        ${t("Check my work")}
      <//>
      <${Button}
        icon="bulb"
        data-do="hint"
        onClick=${() => run({ action: "course.hint" })}
        disabled=${shownHints.length >= exercise.hints || Boolean(runningOperation("course.hint"))}
      >
        ${t("Hint")} ${shownHints.length}/${exercise.hints}
      <//>
      <${Button} data-do="solution" disabled=${unavailable} onClick=${showSolution}>${t("Solution")}<//>
    `;

  return html`
    <${Panel} title=${t("Exercise")} tools=${tools} footer=${footer}>
      <${Heading} exercise=${exercise} />
      ${passed &&
      html`
        <${Debrief} exercise=${exercise} listing=${listing} />
      `}
      ${exercise.example &&
      !passed &&
      !isReading &&
      html`
        <${ExampleOffer} />
      `}
      <${Tasks} exercise=${exercise} check=${check} checking=${Boolean(checking)} />
      ${checking &&
      html`
        <${Revealed} cause=${checking.id}>
          <${Progress} operation=${checking} title=${t("Checking your work")} />
        <//>
      `}
      ${notes}
      ${!passed &&
      (shownHints.length > 0 || hint?.result.notice) &&
      html`
        <${Hints} hints=${shownHints} notice=${hint?.result.notice} cause=${hint?.id} />
      `}
      ${solving?.request.run &&
      html`
        <${Revealed} cause=${solving.id}>
          <${Progress} operation=${solving} title=${t("Running the solution")} />
        <//>
      `}
      ${!passed &&
      solution &&
      html`
        <${Solution} operation=${solution} />
      `}
      <${Reading} exercise=${exercise} />
    <//>
  `;
}

function Title({ exercise }) {
  const facts = [
    exercise.id,
    exercise.minutes && t("{minutes} min", exercise),
    !exercise.experiment && t("Terminal: {name}", { name: exercise.on_host ? "labctl" : exercise.node }),
  ];
  return html`
    <div>
      <h2>${exercise.title}</h2>
      <p class="small muted">${facts.filter(Boolean).join(" · ")}</p>
    </div>
  `;
}

function Heading({ exercise }) {
  const elsewhere = exercise.lab !== state.lab;
  return html`
    <div class="stack" data-assignment=${exercise.id}>
      <${Title} exercise=${exercise} />
      ${elsewhere &&
      html`
        <${Notice} tone="warn">
          ${t("This exercise runs in the lab {lab}.", exercise)}
          <div>
            <${Button} data-do="open-lab" onClick=${() => openLab(exercise.lab)}>${t("Open that lab")}<//>
          </div>
        <//>
      `}
      ${!state.course.passed &&
      html`
        <p class="aim"><${Prose} text=${exercise.aim} /></p>
      `}
    </div>
  `;
}

function Reading({ exercise: { guide, links, slide, id } }) {
  if (!guide && !links.length && !slide) return null;
  return html`
    <${Section} title=${t("Background")}>
      ${guide &&
      html`
        <${Button}
          icon="book"
          data-do="guide"
          onClick=${() => showView("guide", { guidePage: { page: guide, exercise: id } })}
        >
          ${t("Read the guide")}
        <//>
      `}
      ${slide &&
      html`
        <p class="small muted">${t("If your class uses the slides: {slide}", { slide })}</p>
      `}
      <ul class="stack">
        ${links.map(
          (href) => html`
            <${Manual} href=${href} />
          `,
        )}
      </ul>
    <//>
  `;
}
