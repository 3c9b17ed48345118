// The guide. The server sends each page as a tree with a fixed set of tags.
import { t } from "../state/language.js";
import { useQuery } from "../state/query.js";
import { state, update } from "../state/store.js";
import { html, useEffect, useRef } from "../ui/html.js";
import { Panel } from "../ui/panel.js";
import { Loaded } from "../ui/problem.js";
import { ExternalLink, Literal } from "../ui/prose.js";
import { Tabs } from "../ui/tabs.js";

const DAYS = ["day1", "day2", "day3", "day4"];
const NARROW_COLUMNS = 44;

export function GuideView() {
  const { page, exercise } = state.guidePage ?? {
    page: DAYS.find((day) => state.course?.active?.startsWith(day)) ?? DAYS[0],
  };
  const guide = useQuery(`api/guide/${encodeURIComponent(page)}`);
  const tabs = [
    ...DAYS.map((id, index) => ({ id, content: t("Day {number}", { number: index + 1 }) })),
    { id: "errata", content: t("Errata") },
  ];
  return html`
    <${Panel} title=${t("Guide")}>
      <${Tabs}
        label=${t("Guide")}
        tabs=${tabs}
        selected=${page}
        panel="guide"
        onSelect=${(id) => update({ guidePage: { page: id } })}
      />
      <div id="guide" role="tabpanel" aria-label=${t("Guide")}>
        <${Loaded} query=${guide}>
          ${({ content }) => html`
            <${Article} content=${content} exercise=${exercise} />
          `}
        <//>
      </div>
    <//>
  `;
}

/** exercise: scroll to the section that names it. */
function Article({ content, exercise }) {
  const element = useRef();
  useEffect(() => {
    if (!exercise) return;
    const blocks = [...element.current.children];
    const at = blocks.findIndex((block) => block.textContent.split(/[^\w/-]+/).includes(exercise));
    const heading = blocks.slice(0, at + 1).findLast((block) => block.tagName === "H3");
    // The diagrams above it have no height until they are decoded.
    const decoded = [...element.current.querySelectorAll("img")].map((image) => image.decode());
    Promise.allSettled(decoded).then(() => heading?.scrollIntoView());
  }, [exercise]);
  return html`
    <article class="markdown" ref=${element}>${content.map(tree)}</article>
  `;
}

const plain = (node) => (typeof node === "string" ? node : node.children.map(plain).join(""));

/** A block of commands with remarks in a second column. In a narrow panel, each remark goes below its command. */
function Listing({ text }) {
  const lines = text.split("\n").map((line) => line.split(/(?<=\S)( {2,})/).filter(Boolean));
  const columns = lines.some((parts) => parts.length === 3) && lines.every((parts) => parts.length <= 3);
  if (!columns || !text.split("\n").some((line) => line.length > NARROW_COLUMNS))
    return html`
      <pre tabindex="0">${text}</pre>
    `;
  return html`
    <pre class="remarked" tabindex="0">
    ${lines.map(([first = "", gap, remark]) =>
        // A line that begins in the second column continues a remark.
        /^ {8}/.test(first)
          ? html`
              <span class="remark">${first}${"\n"}</span>
            `
          : html`
              <span>${first}</span>
              ${remark
                ? html`
                    <span class="remark">${gap}${remark}${"\n"}</span>
                  `
                : "\n"}
            `,
      )}
  </pre
    >
  `;
}

function tree(node) {
  if (typeof node === "string") return node;
  const children = node.children.map(tree);
  if (node.tag === "a")
    return html`
      <${ExternalLink} href=${node.attrs.href}>${children}<//>
    `;
  if (node.tag === "img")
    return html`
      <span class="diagram">
        <img src=${node.attrs.src} alt=${plain(node)} />
        <span class="small muted" aria-hidden="true">${children}</span>
      </span>
    `;
  if (node.tag === "code")
    return html`
      <${Literal} text=${plain(node)} />
    `;
  if (node.tag === "pre")
    return html`
      <${Listing} text=${plain(node)} />
    `;
  // The panel's title is the page's first-level heading.
  const tag = node.tag.replace(/^h([1-5])$/, (_, level) => `h${Number(level) + 1}`);
  return html`
    <${tag} start=${node.attrs.start}>${children}<//>
  `;
}
