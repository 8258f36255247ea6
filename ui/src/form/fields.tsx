// The fields of the form: each has its label above, and below what is wrong in it.
import { type ComponentChildren, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { speak } from '../text/messages';

const say = speak({
  remove: ['Remove', 'Quitar'],
  removeWhat: ['Remove {what}', 'Quitar {what}'],
});

/** What is wrong, by the fields' ids. */
export const Faults = createContext<ReadonlyMap<string, string>>(new Map());

interface About {
  id: string;
  label: string;
  /** Over the form's whole width. */
  wide?: boolean;
}

function Field({ id, label, wide, children }: About & { children: ComponentChildren }) {
  const fault = useContext(Faults).get(id);
  return (
    <div class={`form-field ${wide ? 'wide' : ''}`}>
      <label for={id} class="muted small">{label}</label>
      {children}
      {fault && <p class="bad small" id={`${id}-fault`}>{fault}</p>}
    </div>
  );
}

function useFault(id: string): { 'aria-invalid'?: true; 'aria-describedby'?: string } {
  return useContext(Faults).has(id) ? { 'aria-invalid': true, 'aria-describedby': `${id}-fault` } : {};
}

interface Writing extends About {
  value: string;
  hint?: string;
  change: (value: string) => void;
}

export function Text({ value, hint = '', change, ...about }: Writing) {
  return (
    <Field {...about}>
      <input
        id={about.id} class="field" spellcheck={false} autocomplete="off" autocapitalize="off" placeholder={hint} value={value}
        {...useFault(about.id)} onInput={(event) => change(event.currentTarget.value.trim())}
      />
    </Field>
  );
}

export function Lines({ value, hint = '', change, rows = 4, ...about }: Writing & { rows?: number }) {
  return (
    <Field {...about} wide>
      <textarea
        id={about.id} class="field mono" rows={rows} spellcheck={false} autocapitalize="off" placeholder={hint} value={value}
        {...useFault(about.id)} onInput={(event) => change(event.currentTarget.value)}
      />
    </Field>
  );
}

/** `options`: what the spec has, and how it is said. */
export function Choice({ value, change, options, ...about }: Writing & { options: readonly (readonly [value: string, text: string])[] }) {
  const all = options.some(([one]) => one === value) ? options : [[value, value] as const, ...options];
  return (
    <Field {...about}>
      <select id={about.id} class="field" value={value} {...useFault(about.id)} onChange={(event) => change(event.currentTarget.value)}>
        {all.map(([one, text]) => <option key={one} value={one}>{text}</option>)}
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

interface ItemsOf<Item> {
  /** The group's name: ids of its fields begin with it. */
  id: string;
  items: readonly Item[];
  blank: Item;
  add: string;
  /** The field that a new one begins with. */
  first: string;
  nameOf: (item: Item, at: number) => string;
  change: (items: readonly Item[]) => void;
  children: (item: Item, change: (more: Partial<Item>) => void, id: (field: string) => string) => ComponentChildren;
}

/** Several of a kind, each in a frame of its own. */
export function Items<Item>({ id, items, blank, add, first, nameOf, change, children }: ItemsOf<Item>) {
  const append = () => {
    change([...items, blank]);
    requestAnimationFrame(() => document.getElementById(`${id}.${items.length}.${first}`)?.focus());
  };
  return (
    <>
      {items.map((item, at) => (
        <div key={at} class="item" role="group" aria-label={nameOf(item, at)}>
          {children(item, (more) => change(items.map((one, i) => (i === at ? { ...one, ...more } : one))), (field) => `${id}.${at}.${field}`)}
          <button type="button" class="quiet" aria-label={say('removeWhat', { what: nameOf(item, at) })} onClick={() => change(items.filter((_, i) => i !== at))}>{say('remove')}</button>
        </div>
      ))}
      <button type="button" class="quiet inset" onClick={append}>{add}</button>
    </>
  );
}
