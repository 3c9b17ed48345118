// The page: navigation and side panel on the left, the picture above the terminals on the right.
import { AuditView } from "./actions/audit.js";
import { DrillView } from "./actions/drill.js";
import { FaultsView } from "./actions/faults.js";
import { SnapshotsView } from "./actions/snapshots.js";
import { useAssignment } from "./course/assignment.js";
import { Customers } from "./course/customers.js";
import { ExamplePane, exampleIsShown } from "./course/example.js";
import { ExerciseView } from "./course/exercise.js";
import { GuideView } from "./course/guide.js";
import { CourseView } from "./course/listing.js";
import { Preparation } from "./course/preparation.js";
import { ExamBar } from "./exam/clock.js";
import { examIsOpen } from "./exam/sitting.js";
import { ExamView } from "./exam/view.js";
import { ConnectionBanner, Gate, VisitorBanner } from "./frame/gate.js";
import { Rail } from "./frame/rail.js";
import { StatusBar } from "./frame/status.js";
import { PicturePane } from "./picture/pane.js";
import { ServiceView } from "./service/view.js";
import { t } from "./state/language.js";
import { prefer, preferences } from "./state/preferences.js";
import { useQuery } from "./state/query.js";
import { ofLab } from "./state/server.js";
import { isLarge, state } from "./state/store.js";
import { currentView } from "./state/views.js";
import { TerminalPane, TerminalSwitch } from "./terminal/pane.js";
import { html } from "./ui/html.js";
import { Splitter } from "./ui/splitter.js";

const VIEWS = {
  course: CourseView,
  exercise: ExerciseView,
  exam: ExamView,
  guide: GuideView,
  service: ServiceView,
  faults: FaultsView,
  snapshots: SnapshotsView,
  drill: DrillView,
  audit: AuditView,
};
const COURSE_VIEWS = ["course", "exercise", "guide"];

export function App() {
  if (state.connection === "unauthorized" || !state.live)
    return html`
      <${Gate} />
    `;
  return html`
    <${Workspace} />
  `;
}

function Workspace() {
  const view = currentView();
  const { course, live } = state;
  const listing = useQuery(course && ofLab("course/exercises"), { revision: [course?.revision, live.phase] });
  const assignment = useAssignment();
  const showsExample = exampleIsShown(assignment.exercise);
  const sideWidth = showsExample ? "exampleWidth" : "panelWidth";
  return html`
    <div class="app" data-connection=${state.connection}>
      <${Rail} view=${preferences.panel && view} />
      <div class="body">
        <${ConnectionBanner} />
        <${VisitorBanner} />
        ${(view !== "exam" || !preferences.panel) &&
        html`
          <${ExamBar} />
        `}
        <main>
          <section
            class="panel"
            data-view=${view}
            hidden=${!preferences.panel || showsExample}
            style=${{ "--size": `${preferences.panelWidth}%` }}
          >
            <${VIEWS[view]} listing=${listing} assignment=${assignment} />
          </section>
          <${ExamplePane}
            key=${`${course?.active} ${course?.started}`}
            exercise=${assignment.exercise}
            isShown=${showsExample}
            width=${preferences.exampleWidth}
          />
          ${preferences.panel &&
          html`
            <${Splitter}
              label=${t("Width of the side panel")}
              orientation="vertical"
              min=${20}
              max=${60}
              value=${preferences[sideWidth]}
              onChange=${(percent) => prefer({ [sideWidth]: percent })}
            />
          `}
          <${WorkArea} assignment=${assignment} isNarrow=${showsExample} />
        </main>
        <${StatusBar} />
      </div>
      ${state.dialog &&
      html`
        <${state.dialog} />
      `}
    </div>
  `;
}

/** The picture above the terminals. A start and a lesson need no terminal, and use its space. */
function WorkArea({ assignment: { exercise, start, held }, isNarrow }) {
  const inCourse = COURSE_VIEWS.includes(currentView()) && !examIsOpen();
  const reading = inCourse && (start ?? held);
  const experiment = inCourse && exercise?.lab === state.lab && exercise.experiment;
  const hasTerminals = state.terminalAsked || !(reading || experiment);
  const layout = [
    "work",
    !hasTerminals && (reading ? "undivided" : "undivided lesson"),
    isNarrow && "narrow",
    preferences.largeDetails && "large-details",
  ];
  const pictureHeight = preferences.pictureHeight ?? (isLarge() ? 58 : 50);
  return html`
    <div class=${layout.filter(Boolean).join(" ")} style=${{ "--size": `${pictureHeight}%` }}>
      ${reading
        ? html`
            <${Preparation} key=${reading.exercise.id} start=${reading} isReady=${!start} />
          `
        : html`
            <${PicturePane} isNarrow=${isNarrow} tools=${experiment && TerminalSwitch()}>
              ${!hasTerminals &&
              html`
                <${Customers} experiment=${experiment} />
              `}
            <//>
          `}
      ${hasTerminals &&
      html`
        <${Splitter}
          label=${t("Height of the picture")}
          orientation="horizontal"
          min=${15}
          max=${85}
          value=${pictureHeight}
          onChange=${(percent) => prefer({ pictureHeight: percent })}
        />
      `}
      <${TerminalPane} key="terminals" hidden=${!hasTerminals} />
    </div>
  `;
}
