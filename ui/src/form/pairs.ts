// Variables and labels: "KEY=value", one a line. Values of several lines stand aside, and stay as they are.
import type { ServiceSpec } from '../actions/spec';
import { type Fault, type Flag, type Part, twice } from './section';

export interface Pairs {
  text: string;
  aside: readonly string[];
}

export const keyOf = (pair: string): string => pair.replace(/=.*/s, '');
export const linesOf = (text: string): string[] => text.split(/\r?\n/).filter((line) => line.trim());

export const pairsOf = (all: readonly string[]): Pairs => ({
  text: all.filter((pair) => !/[\r\n]/.test(pair)).join('\n'), aside: all.filter((pair) => /[\r\n]/.test(pair)),
});
export const allOf = ({ text, aside }: Pairs): string[] => [...linesOf(text), ...aside];

export const pairsOfMap = (map: Record<string, string> = {}): Pairs => pairsOf(Object.entries(map).map(([key, value]) => `${key}=${value}`));
export const mapOf = (pairs: Pairs): Record<string, string> =>
  Object.fromEntries(allOf(pairs).map((pair) => [keyOf(pair), pair.slice(keyOf(pair).length + 1)]));

export function pairFaults(pairs: Pairs, id: string): Fault[] {
  const lines = allOf(pairs);
  const wrong = lines.find((line) => !/^[^=\s]+(=|$)/.test(line));
  if (wrong) return [{ field: id, why: 'pair', what: wrong }];
  return twice(lines, keyOf, (at) => ({ field: id, why: 'pairTwice', what: keyOf(lines[at] ?? '') })).slice(0, 1);
}

/** `flag`: "env" or "label". */
export function pairFlags(value: Pairs, before: Pairs, flag: string, isNew: boolean): Flag[] {
  const after = allOf(value);
  const old = allOf(before);
  const keys = new Set(after.map(keyOf));
  return [
    ...after.filter((pair) => !old.includes(pair)).map((pair): Flag => [isNew ? flag : `${flag}-add`, pair]),
    ...old.map(keyOf).filter((key) => !keys.has(key)).map((key): Flag => [`${flag}-rm`, key]),
  ];
}

const partOf = (id: string, flag: string, read: (spec: ServiceSpec) => Pairs, write: (spec: ServiceSpec, value: Pairs) => void): Part<Pairs> => ({
  read, write, faults: (value) => pairFaults(value, id), flags: (value, before, { isNew }) => pairFlags(value, before, flag, isNew),
});

export const environment = partOf('environment', 'env', (spec) => pairsOf(spec.TaskTemplate.ContainerSpec.Env ?? []), (spec, value) => {
  spec.TaskTemplate.ContainerSpec.Env = allOf(value);
});
export const labels = partOf('labels', 'label', (spec) => pairsOfMap(spec.Labels), (spec, value) => {
  spec.Labels = mapOf(value);
});
