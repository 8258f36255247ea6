// Texts in two languages, side by side, each module with a table of its own:
//   const say = speak({ nodes: ['{n} node|{n} nodes', '{n} nodo|{n} nodos'] });
//   say('nodes', { n: 3 })
// {x} is replaced by a value; "one|many" is chosen by {n}. What comes out is text and is never parsed as HTML.
import { effect, signal } from '@preact/signals';
import { kept, keep } from '../state/preferences';

export type Language = 'en' | 'es';
type Values = Record<string, string | number | undefined>;

const preferred = navigator.language.toLowerCase().startsWith('es') ? 'es' : 'en';
export const language = signal<Language>(kept('language', ['en', 'es']) ?? preferred);

effect(() => {
  document.documentElement.lang = language.value;
  keep('language', language.value);
});

/** Numbers as the language writes them: 6.1 or 6,1. Years, ports and versions are given as strings. */
export function number(value: number, decimals = 1): string {
  const key = `${language.value}${decimals}`;
  const format = formats.get(key) ?? new Intl.NumberFormat(language.value, { maximumFractionDigits: decimals });
  formats.set(key, format);
  return format.format(value);
}
const formats = new Map<string, Intl.NumberFormat>(); // making one takes longer than using it a hundred times

export function speak<Key extends string>(table: Record<Key, readonly [en: string, es: string]>) {
  return (key: Key, values: Values = {}): string => {
    const text = table[key][language.value === 'en' ? 0 : 1];
    const [one = '', many] = text.split('|');
    const chosen = many === undefined || values['n'] === 1 ? one : many;
    return chosen.replace(/\{(\w+)\}/g, (_, name: string) => {
      const value = values[name] ?? '';
      return typeof value === 'number' ? number(value) : value;
    });
  };
}
