// Labelled form fields.
import type { ComponentChildren } from 'preact';

interface EntryProps {
  label: string;
  value: string;
  change: (value: string) => void;
  hint?: string;
  /** For a password manager, such as 'username' or 'new-password'. */
  autocomplete?: string;
  isSecret?: boolean;
  /** Keeps spaces at both ends, which the user needs to type a list. A secret always does. */
  keepsSpaces?: boolean;
}

export function Entry({ label, value, change, hint = '', autocomplete = 'off', isSecret = false, keepsSpaces = isSecret }: EntryProps) {
  const field = {
    class: 'field', value, placeholder: hint, autocomplete, autocapitalize: 'off' as const, spellcheck: false,
    onInput: ({ currentTarget }: { currentTarget: HTMLInputElement }) => change(keepsSpaces ? currentTarget.value : currentTarget.value.trim()),
  };
  return <label class="line"><span>{label}</span>{isSecret ? <input type="password" {...field} /> : <input {...field} />}</label>;
}

interface OptionProps<T> {
  label: string;
  value: T;
  options: readonly (readonly [value: T, label: string])[];
  change: (value: T) => void;
}

export function Select<T extends string>({ label, value, options, change }: OptionProps<T>) {
  return (
    <label class="line">
      <span>{label}</span>
      <select class="field" aria-label={label} value={value} onChange={(event) => change(event.currentTarget.value as T)}>
        {options.map(([key, text]) => <option key={key} value={key}>{text}</option>)}
      </select>
    </label>
  );
}

/** A segmented control. */
export function Choice<T>({ label, value, options, change }: OptionProps<T>) {
  return (
    <div class="choice" role="group" aria-label={label}>
      {options.map(([key, text]) => <button key={text} type="button" aria-pressed={key === value} onClick={() => change(key)}>{text}</button>)}
    </div>
  );
}

export function Checkbox({ value, change, children }: { value: boolean; change: (value: boolean) => void; children: ComponentChildren }) {
  return <label class="tick"><input type="checkbox" checked={value} onChange={(event) => change(event.currentTarget.checked)} /><span>{children}</span></label>;
}
