// A section of the settings form converts between a spec and field values. It reports errors as codes, which
// messages.ts translates.
import type { ServiceSpec } from '../actions/spec';

/** The name of a `docker service` flag without its dashes, and its value. */
export type Flag = readonly [name: string, value: string];

export type ErrorCode =
  | 'port' | 'portTwice' | 'path' | 'pathTwice' | 'bindSource' | 'volumeName' | 'choose' | 'fileTwice'
  | 'cpus' | 'memory' | 'constraint' | 'duration' | 'count' | 'pair' | 'pairTwice' | 'quote';

export interface FieldError {
  /** The field's ID, such as "ports.0.target". */
  field: string;
  code: ErrorCode;
  value?: string;
}

export interface FlagContext {
  /** True for `docker service create`. The flags of `update` add and remove values instead. */
  isNew: boolean;
  /** Specs refer to networks by ID, and commands by name. */
  networkName: (id: string) => string;
}

export interface Section<Value> {
  read(spec: ServiceSpec): Value;
  write(spec: ServiceSpec, value: Value): void;
  validate(value: Value): FieldError[];
  flags(value: Value, before: Value, context: FlagContext): Flag[];
  /** Flags that `docker service update` can only apply in a second command. */
  later?(value: Value, before: Value): Flag[];
}

/** Quotes one field of a comma-separated flag value, as in CSV. */
export const quoteCsvField = (text: string): string => (/[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);

/** Returns an error for each item whose key repeats an earlier one. */
export function findDuplicates<T>(items: readonly T[], keyOf: (item: T) => string, errorAt: (index: number) => FieldError): FieldError[] {
  const keys = items.map(keyOf);
  return keys.flatMap((key, index) => (key && keys.indexOf(key) < index ? [errorAt(index)] : []));
}
