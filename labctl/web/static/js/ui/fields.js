// The fields of forms.
import { html, useState } from "./html.js";

/** Returns a function that gives the attributes for the field of one of `values`. change: gets {name: value}. */
export const binding = (values, change) => (name) => ({
  name,
  value: values[name],
  onInput: ({ target }) => change({ [name]: target.type === "checkbox" ? target.checked : target.value }),
});

/** The values of a form, their binding(), and the function that changes some of them. */
export function useForm(initial) {
  const [values, setValues] = useState(initial);
  const change = (changes) => setValues((before) => ({ ...before, ...changes }));
  return [values, binding(values, change), change];
}

/** The content of a select or a datalist. blank: the text of a first option, whose value is empty. */
export function Options({ values, blank, textOf = String }) {
  return (blank ? ["", ...values] : values).map(
    (value) => html`
      <option value=${value}>${value === "" ? blank : textOf(value)}</option>
    `,
  );
}

function Field({ label, children }) {
  return html`
    <label class="field grow">
      <span>${label}</span>
      ${children}
    </label>
  `;
}

/** children: further options, after those for `values`. */
export function SelectField({ label, values = [], blank, textOf, children, ...attributes }) {
  return html`
    <${Field} label=${label}>
      <select ...${attributes}>
        <${Options} values=${values} blank=${blank} textOf=${textOf} />
        ${children}
      </select>
    <//>
  `;
}

export function InputField({ label, ...attributes }) {
  return html`
    <${Field} label=${label}><input type="text" ...${attributes} /><//>
  `;
}

/** A checkbox or a radio button, with its label. look: the label's classes. */
export function Toggle({ look, children, ...attributes }) {
  return html`
    <label class=${look}>
      <input type="checkbox" ...${attributes} />
      ${children}
    </label>
  `;
}
