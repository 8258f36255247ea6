// Environment variables and labels, edited as one "KEY=value" per line. Multi-line values are preserved but not
// editable.
import type { ServiceSpec } from '../actions/spec';
import { type FieldError, type Flag, type Section, findDuplicates } from './section';

export interface Pairs {
  text: string;
  multiline: readonly string[];
}

export const keyOf = (pair: string): string => pair.replace(/=.*/s, '');
export const linesOf = (text: string): string[] => text.split(/\r?\n/).filter((line) => line.trim());

export const pairsOf = (all: readonly string[]): Pairs => ({
  text: all.filter((pair) => !/[\r\n]/.test(pair)).join('\n'), multiline: all.filter((pair) => /[\r\n]/.test(pair)),
});
export const allOf = ({ text, multiline }: Pairs): string[] => [...linesOf(text), ...multiline];

export const pairsOfMap = (map: Record<string, string> = {}): Pairs => pairsOf(Object.entries(map).map(([key, value]) => `${key}=${value}`));
export const mapOf = (pairs: Pairs): Record<string, string> =>
  Object.fromEntries(allOf(pairs).map((pair) => [keyOf(pair), pair.slice(keyOf(pair).length + 1)]));

export function validatePairs(pairs: Pairs, id: string): FieldError[] {
  const lines = allOf(pairs);
  const invalid = lines.find((line) => !/^[^=\s]+(=|$)/.test(line));
  if (invalid) return [{ field: id, code: 'pair', value: invalid }];
  return findDuplicates(lines, keyOf, (index) => ({ field: id, code: 'pairTwice', value: keyOf(lines[index] ?? '') })).slice(0, 1);
}

/** `flag` is "env" or "label". */
export function pairFlags(value: Pairs, before: Pairs, flag: string, isNew: boolean): Flag[] {
  const after = allOf(value);
  const old = allOf(before);
  const keys = new Set(after.map(keyOf));
  return [
    ...after.filter((pair) => !old.includes(pair)).map((pair): Flag => [isNew ? flag : `${flag}-add`, pair]),
    ...old.map(keyOf).filter((key) => !keys.has(key)).map((key): Flag => [`${flag}-rm`, key]),
  ];
}

const pairSection = (id: string, flag: string, read: (spec: ServiceSpec) => Pairs, write: (spec: ServiceSpec, value: Pairs) => void): Section<Pairs> => ({
  read, write, validate: (value) => validatePairs(value, id), flags: (value, before, { isNew }) => pairFlags(value, before, flag, isNew),
});

export const environment = pairSection('environment', 'env', (spec) => pairsOf(spec.TaskTemplate.ContainerSpec.Env ?? []), (spec, value) => {
  spec.TaskTemplate.ContainerSpec.Env = allOf(value);
});
export const labels = pairSection('labels', 'label', (spec) => pairsOfMap(spec.Labels), (spec, value) => {
  spec.Labels = mapOf(value);
});
