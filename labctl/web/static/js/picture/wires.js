// The networks: a line for each below every row of nodes, and each node's connection to it.
import { t } from "../state/language.js";
import { html } from "../ui/html.js";
import { shortened, textWidth } from "../ui/text-width.js";

const CROSS = "M-3-3 3 3M3-3-3 3";

export function Wires({ plan }) {
  return plan.buses.map(
    (bus, index) => html`
      <${Network} key=${bus.name} plan=${plan} bus=${bus} index=${index} />
    `,
  );
}

function Network({ plan: { rows, buses, size, storage }, bus, index }) {
  const portX = (card, at = index) => {
    const step = Math.min(size.compact ? 8 : 13, (card.width - 20) / buses.length);
    return card.x + card.width - (size.compact ? 10 : 16) - (buses.length - 1 - at) * step;
  };
  const labelRoom = portX(rows[0].cards[0], 0) - 12;
  const fontSize = size.compact ? 9.5 : 11;
  const name = shortened(bus.name, labelRoom, fontSize);
  const role = bus.kind === "corosync" ? t("Corosync link {link}", bus) : "";
  const [top, bottom] = [rows[0], rows.at(-1)].map((row) => row.busYs[index]);
  const troubled = rows
    .flatMap((row) => row.cards)
    .filter((card) => ["down", "partial"].includes(card.ports[bus.name]));
  const trouble =
    troubled.length > 0 && t("link down: {nodes}", { nodes: troubled.map((card) => card.name).join(", ") });
  const description = [t("Network {name}", bus), bus.subnet, role, trouble].filter(Boolean).join(", ");

  return html`
    <g class="network ${bus.kind}" role="img" aria-label=${description} data-network=${bus.name}>
      <title>${description}</title>
      ${rows.length > 1 &&
      html`
        <path class="wire" d="M${bus.end} ${top}V${bottom}" />
      `}
      ${storage &&
      bus.kind === "storage" &&
      html`
        <g class="port" data-port=${storage.reachable ? "up" : "down"}>
          <path class="wire" d=${toStorage(storage, bottom, bus.splits ? rows.at(-1).splits : [])} />
        </g>
      `}
      ${rows.map((row) => {
        const y = row.busYs[index];
        const splits = bus.splits ? row.splits : [];
        const start = textWidth(name, fontSize) + 6;
        return html`
          <text y=${y + 3.5} font-size=${fontSize}>${name}</text>
          <path
            class="wire"
            d="M${start} ${y}${splits.map((x) => `H${x - 11}M${x + 11} ${y}`).join("")}H${bus.end}"
          />
          ${splits.map(
            (x) => html`
              <${Break} x=${x} y=${y} />
            `,
          )}
          ${row.cards.map(
            (card) => html`
              <${Port} card=${card} state=${card.ports[bus.name]} x=${portX(card)} y=${y} />
            `,
          )}
          ${role &&
          !size.compact &&
          html`
            <${Tag}
              text=${role}
              y=${y}
              splits=${row.splits}
              gaps=${row.cards
                .slice(1)
                .map((card, at) => [portX(row.cards[at], buses.length - 1), portX(card, 0)])}
            />
          `}
        `;
      })}
    </g>
  `;
}

/** A split separates the nodes from each other, but each side still reaches the disks. */
function toStorage(storage, y, splits) {
  const middle = storage.x + storage.width / 2;
  const starts = splits.length ? splits.flatMap((x) => [x - 16, x + 16]) : [middle];
  return starts.map((x) => `M${x} ${y}V${y + 9}H${middle}V${storage.y}`).join("");
}

function Break({ x, y }) {
  return html`
    <g class="break" transform="translate(${x} ${y})">
      <circle r="6.5" />
      <path d=${CROSS} />
    </g>
  `;
}

function Port({ card, state, x, y }) {
  if (!state) return null;
  return html`
    <g class="port" data-port=${state} data-of=${card.name}>
      <path class="wire" d="M${x} ${card.y + card.height}V${y}" />
      ${state === "down"
        ? html`
            <${Break} x=${x} y=${y} />
          `
        : state === "partial"
          ? html`
              <path class="partial" d="M0-7 7 5H-7z" transform="translate(${x} ${y})" />
            `
          : html`
              <circle cx=${x} cy=${y} r="3" />
            `}
    </g>
  `;
}

/** Names the network's role, in the first gap between two nodes that has room. */
function Tag({ text, y, gaps, splits }) {
  const width = textWidth(text, 10) + 12;
  const gap = gaps.find(([from, to]) => to - from > width + 6 && !splits.some((x) => from < x && x < to));
  return (
    gap &&
    html`
      <g class="tag" transform="translate(${(gap[0] + gap[1]) / 2} ${y})">
        <rect x=${-width / 2} y="-7.5" width=${width} height="15" rx="7.5" />
        <text y="3.5">${text}</text>
      </g>
    `
  );
}
