// Gives every part of a scene its place. Nodes stand in rows, each above its own stretch of every network.
import { textWidth } from "../ui/text-width.js";

const ROOMY = { compact: false, narrowest: 100, widest: 190, gap: 10, pad: 10, head: 64, chip: 22, slots: 2 };
const COMPACT = { compact: true, narrowest: 76, widest: 150, gap: 6, pad: 6, head: 40, chip: 19, slots: 1 };
const FRAME_GAP = 24;
const TITLE_LINE = 18;
const LABEL_GAP = 14;
const CHIP_GAP = 3;
const TRUNK_GAP = 5;
export const DISK = { width: 84, height: 34, gap: 6, title: 22 };

export function layOut(scene, width) {
  const rowWidth = (frames, size, card) =>
    frames.reduce(
      (sum, { cards }) => sum + 2 * size.pad + cards.length * (card + size.gap) - size.gap + FRAME_GAP,
      -FRAME_GAP,
    );
  const size = rowWidth(scene.frames, ROOMY, ROOMY.narrowest) <= width ? ROOMY : COMPACT;
  const oneRow = rowWidth(scene.frames, size, size.narrowest) <= width;
  const room = oneRow ? width : width - (scene.buses.length + 1) * TRUNK_GAP;
  const rows = wrap(scene.frames, size, room, rowWidth);
  const fitting = (frames) =>
    (room - rowWidth(frames, size, 0)) / frames.flatMap((frame) => frame.cards).length;
  const cardWidth = Math.floor(Math.min(size.widest, ...rows.map(fitting)));
  const right = Math.max(...rows.map((frames) => rowWidth(frames, size, cardWidth)));

  const plan = {
    size,
    busGap: oneRow ? 15 : 10,
    frames: [],
    cards: [],
    chips: [],
    rows: [],
    width: right + width - room,
  };
  let y = 1;
  for (const frames of rows) y = placeRow(plan, scene, frames, cardWidth, y);
  plan.buses = scene.buses.map((bus, index) => ({
    ...bus,
    end: oneRow ? right : right + (index + 1) * TRUNK_GAP,
  }));
  const bottom = Math.max(placeStorage(plan, scene, right, y), placeStopped(plan, scene, right, y));
  return { ...plan, height: bottom + 2 };
}

/** Breaks frames that are too wide into even parts, and fills rows with the parts. */
function wrap(frames, size, room, rowWidth) {
  const most = Math.max(1, Math.floor((room - 2 * size.pad + size.gap) / (size.narrowest + size.gap)));
  const rows = [];
  for (const frame of frames) {
    const perRow = Math.ceil(frame.cards.length / Math.ceil(frame.cards.length / most));
    for (let at = 0; at < frame.cards.length; at += perRow) {
      const part = {
        ...frame,
        key: `${frame.key}#${at}`,
        continued: at > 0,
        cards: frame.cards.slice(at, at + perRow),
      };
      const last = rows.at(-1);
      if (last && rowWidth([...last, part], size, size.narrowest) <= room) last.push(part);
      else rows.push([part]);
    }
  }
  return rows;
}

/** A compact card has no room for the names of working fence devices; it shows an icon for them. */
const listed = (card, size) =>
  card.chips.filter((chip) => !(size.compact && chip.fenceDevice && chip.look.state === "started"));

/** A frame's title, in as many lines as its labels need. */
function placeLabels(labels, width) {
  let [x, y] = [10, 14];
  return labels.map((label) => {
    const room = Math.min(
      width - 16,
      textWidth(label.text, 12, label.strong ? 600 : 400) + (label.icon ? 18 : 1),
    );
    if (x + room > width - 6) [x, y] = [10, y + TITLE_LINE];
    x += room + LABEL_GAP;
    return { ...label, room, x: x - room - LABEL_GAP, y };
  });
}

function placeRow(plan, scene, frames, width, top) {
  const { size } = plan;
  const { head } = size;
  const slots = Math.max(
    size.slots,
    ...frames.flatMap((frame) => frame.cards.map((card) => listed(card, size).length)),
  );
  const height = head + slots * (size.chip + CHIP_GAP) + CHIP_GAP;
  const frameWidth = ({ cards }) => 2 * size.pad + cards.length * (width + size.gap) - size.gap;
  const titles = frames.map((frame) => (frame.continued ? [] : placeLabels(frame.labels, frameWidth(frame))));
  const titleHeight = Math.max(size.pad, ...titles.flat().map((label) => label.y + 14));
  const y = top + titleHeight;
  const bottom = y + height + size.pad;
  const row = {
    cards: [],
    splits: [],
    busYs: scene.buses.map((_, index) => bottom + (index + 1) * plan.busGap),
  };
  let x = 0;
  frames.forEach((frame, index) => {
    const left = x;
    if (frame.side && frames[index - 1]?.cluster === frame.cluster) row.splits.push(left - FRAME_GAP / 2);
    x += size.pad;
    for (const card of frame.cards) {
      const chips = listed(card, size);
      const inset = size.compact ? 3 : 6;
      row.cards.push({
        ...card,
        x,
        y,
        width,
        height,
        fenceDevices: card.chips.filter((chip) => !chips.includes(chip)),
      });
      plan.chips.push(
        ...chips.map((chip, slot) => ({
          ...chip,
          x: x + inset,
          y: y + head + slot * (size.chip + CHIP_GAP),
          width: width - 2 * inset,
          height: size.chip,
        })),
      );
      x += width + size.gap;
    }
    x += size.pad - size.gap;
    plan.frames.push({
      ...frame,
      labels: titles[index],
      titleHeight,
      x: left,
      y: top,
      width: x - left,
      height: bottom - top,
    });
    x += FRAME_GAP;
  });
  plan.rows.push(row);
  plan.cards.push(...row.cards);
  return (row.busYs.at(-1) ?? bottom) + 12;
}

function placeStorage(plan, { storage, stopped }, right, y) {
  if (!storage) return y;
  const step = DISK.width + DISK.gap;
  const room = (stopped.length ? 0.5 : 0.8) * right - DISK.gap;
  const columns = Math.max(1, Math.min(storage.disks.length, Math.floor(room / step)));
  const width = Math.max(columns * step + DISK.gap, 130);
  const height = DISK.title + Math.ceil(storage.disks.length / columns) * (DISK.height + DISK.gap);
  const disks = storage.disks.map((disk, index) => ({
    ...disk,
    x: DISK.gap + (index % columns) * step,
    y: DISK.title + Math.floor(index / columns) * (DISK.height + DISK.gap),
  }));
  plan.storage = { ...storage, disks, x: right - width, y, width, height };
  return y + height;
}

function placeStopped(plan, { stopped }, right, top) {
  if (!stopped.length) return top;
  const room = (plan.storage?.x ?? right) - 10;
  const height = ROOMY.chip;
  let [x, y] = [0, top + DISK.title];
  for (const chip of stopped) {
    const width = Math.min(room, Math.ceil(textWidth(chip.label, 12, 600)) + 32);
    if (x + width > room) [x, y] = [0, y + height + CHIP_GAP];
    plan.chips.push({ ...chip, x, y, width, height });
    x += width + 6;
  }
  plan.stoppedY = top;
  return y + height;
}
