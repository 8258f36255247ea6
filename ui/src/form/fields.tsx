// Form controls, each with a label above it and its validation error below.
import { type ComponentChildren, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  remove: ['Remove', 'Quitar'],
  removeWhat: ['Remove {what}', 'Quitar {what}'],
});

/** Validation errors, keyed by field ID. */
export const FieldErrors = createContext<ReadonlyMap<string, string>>(new Map());

interface FieldProps {
  id: string;
  label: string;
  /** Whether the field spans the whole form. */
  wide?: boolean;
}

function Field({ id, label, wide, children }: FieldProps & { children: ComponentChildren }) {
  const error = useContext(FieldErrors).get(id);
  return (
    <div class={`form-field ${wide ? 'wide' : ''}`}>
      <label for={id} class="muted small">{label}</label>
      {children}
      {error && <p class="bad small" id={`${id}-fault`}>{error}</p>}
    </div>
  );
}

function useErrorAttributes(id: string): { 'aria-invalid'?: true; 'aria-describedby'?: string } {
  return useContext(FieldErrors).has(id) ? { 'aria-invalid': true, 'aria-describedby': `${id}-fault` } : {};
}

interface InputProps extends FieldProps {
  value: string;
  hint?: string;
  change: (value: string) => void;
}

export function Text({ value, hint = '', change, ...field }: InputProps) {
  return (
    <Field {...field}>
      <input
        id={field.id} class="field" spellcheck={false} autocomplete="off" autocapitalize="off" placeholder={hint} value={value}
        {...useErrorAttributes(field.id)} onInput={(event) => change(event.currentTarget.value.trim())}
      />
    </Field>
  );
}

export function Lines({ value, hint = '', change, rows = 4, ...field }: InputProps & { rows?: number }) {
  return (
    <Field {...field} wide>
      <textarea
        id={field.id} class="field mono" rows={rows} spellcheck={false} autocapitalize="off" placeholder={hint} value={value}
        {...useErrorAttributes(field.id)} onInput={(event) => change(event.currentTarget.value)}
      />
    </Field>
  );
}

/** Each option is a value for the spec and its label. */
export function Choice({ value, change, options, ...field }: InputProps & { options: readonly (readonly [value: string, text: string])[] }) {
  const all = options.some(([option]) => option === value) ? options : [[value, value] as const, ...options];
  return (
    <Field {...field}>
      <select id={field.id} class="field" value={value} {...useErrorAttributes(field.id)} onChange={(event) => change(event.currentTarget.value)}>
        {all.map(([option, text]) => <option key={option} value={option}>{text}</option>)}
      </select>
    </Field>
  );
}

export function Check({ label, value, change }: { label: string; value: boolean; change: (value: boolean) => void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={value} onChange={(event) => change(event.currentTarget.checked)} />
      <span>{label}</span>
    </label>
  );
}

interface ItemsProps<Item> {
  /** The section's name, which prefixes the IDs of its fields. */
  id: string;
  items: readonly Item[];
  blank: Item;
  add: string;
  /** The field that gets the focus in a new item. */
  first: string;
  nameOf: (item: Item, index: number) => string;
  change: (items: readonly Item[]) => void;
  children: (item: Item, change: (overrides: Partial<Item>) => void, id: (field: string) => string) => ComponentChildren;
}

/** An editable list, with a box for each item. */
export function Items<Item>({ id, items, blank, add, first, nameOf, change, children }: ItemsProps<Item>) {
  const append = () => {
    change([...items, blank]);
    requestAnimationFrame(() => document.getElementById(`${id}.${items.length}.${first}`)?.focus());
  };
  return (
    <>
      {items.map((item, index) => (
        <div key={index} class="item" role="group" aria-label={nameOf(item, index)}>
          {children(item, (overrides) => change(items.map((other, i) => (i === index ? { ...other, ...overrides } : other))), (field) => `${id}.${index}.${field}`)}
          <button type="button" class="quiet" aria-label={msg('removeWhat', { what: nameOf(item, index) })} onClick={() => change(items.filter((_, i) => i !== index))}>{msg('remove')}</button>
        </div>
      ))}
      <button type="button" class="quiet inset" onClick={append}>{add}</button>
    </>
  );
}
