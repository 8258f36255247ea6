// Localized messages. Each module defines its own table of English and Spanish text:
//
//   const msg = defineMessages({ nodes: ['{n} node|{n} nodes', '{n} nodo|{n} nodos'] });
//   msg('nodes', { n: 3 })
//
// {x} is replaced by a value, and {n} selects the form in "singular|plural". The result is plain text, never HTML.
import { effect, signal } from '@preact/signals';
import { loadPreference, savePreference } from '../state/preferences';

export type Language = 'en' | 'es';
type Values = Record<string, string | number | undefined>;

const preferred = navigator.language.toLowerCase().startsWith('es') ? 'es' : 'en';
export const language = signal<Language>(loadPreference('language', ['en', 'es']) ?? preferred);

effect(() => {
  document.documentElement.lang = language.value;
  savePreference('language', language.value);
});

/** Formats a number for the current language, as in 6.1 or 6,1. Pass years, ports and versions as strings instead. */
export function formatNumber(value: number, decimals = 1): string {
  const key = `${language.value}${decimals}`;
  const format = formats.get(key) ?? new Intl.NumberFormat(language.value, { maximumFractionDigits: decimals });
  formats.set(key, format);
  return format.format(value);
}
const formats = new Map<string, Intl.NumberFormat>(); // Formatters are expensive to create.

export function defineMessages<Key extends string>(table: Record<Key, readonly [en: string, es: string]>) {
  return (key: Key, values: Values = {}): string => {
    const text = table[key][language.value === 'en' ? 0 : 1];
    const [singular = '', plural] = text.split('|');
    const chosen = plural === undefined || values['n'] === 1 ? singular : plural;
    return chosen.replace(/\{(\w+)\}/g, (_, name: string) => {
      const value = values[name] ?? '';
      return typeof value === 'number' ? formatNumber(value) : value;
    });
  };
}
