// One group of a service's settings: from its spec to what stands in the fields, and back. Nothing here speaks: what is
// wrong is a code, which words.ts says in both languages.
import type { ServiceSpec } from '../actions/spec';

/** A flag of `docker service`, without its dashes, and its value. */
export type Flag = readonly [name: string, value: string];

export type Why =
  | 'port' | 'portTwice' | 'path' | 'pathTwice' | 'bindSource' | 'volumeName' | 'choose' | 'fileTwice'
  | 'cpus' | 'memory' | 'constraint' | 'duration' | 'count' | 'pair' | 'pairTwice' | 'quote';

export interface Fault {
  /** The field's id, like "ports.0.target". */
  field: string;
  why: Why;
  what?: string;
}

export interface Asked {
  /** `docker service create`; else `update`, whose flags add and remove. */
  isNew: boolean;
  /** Specs have networks by their ids; commands have them by their names. */
  networkName: (id: string) => string;
}

export interface Part<Value> {
  read(spec: ServiceSpec): Value;
  write(spec: ServiceSpec, value: Value): void;
  faults(value: Value): Fault[];
  flags(value: Value, before: Value, asked: Asked): Flag[];
  /** What `docker service update` can only do in a second command. */
  later?(value: Value, before: Value): Flag[];
}

/** One value of a flag that takes several with commas between: as a CSV file has it. */
export const field = (text: string): string => (/[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);

/** Marks all but the first of those that are the same. */
export function twice<T>(items: readonly T[], keyOf: (item: T) => string, faultOf: (at: number) => Fault): Fault[] {
  const keys = items.map(keyOf);
  return keys.flatMap((key, at) => (key && keys.indexOf(key) < at ? [faultOf(at)] : []));
}
