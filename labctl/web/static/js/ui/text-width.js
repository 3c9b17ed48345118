// SVG does not wrap or clip text, so drawings measure it.
const context = document.createElement("canvas").getContext("2d");

export function textWidth(text, size, weight = 400) {
  context.font = `${weight} ${size}px ${getComputedStyle(document.body).fontFamily}`;
  return context.measureText(text).width;
}

/** The text, with an ellipsis in its middle if it is wider than `room`: names often differ only at the end. */
export function shortened(text, room, size, weight) {
  const width = textWidth(text, size, weight);
  if (width <= room) return text;
  const letters = [...text];
  for (let keep = Math.floor((letters.length * room) / width); keep > 1; keep--) {
    const tail = Math.floor(keep / 3);
    const short = `${letters.slice(0, keep - tail).join("")}…${letters.slice(letters.length - tail).join("")}`;
    if (textWidth(short, size, weight) <= room) return short;
  }
  return "…";
}
