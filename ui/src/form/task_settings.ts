// The resources, placement, update and restart sections of the form.
import type { Resources, ServiceSpec } from '../actions/spec';
import { parseBytes, formatBytes, parseCount, parseCpus, parseDuration, formatDuration } from './units';
import type { FieldError, Flag, Section, ErrorCode } from './section';

/** Returns a flag for each field that changed. */
function changedFlags<Value extends object>(value: Value, before: Value, names: Partial<Record<keyof Value, string>>, valueOf: (key: keyof Value) => string): Flag[] {
  const keys = Object.keys(names) as (keyof Value)[];
  return keys.filter((key) => value[key] !== before[key]).map((key) => [names[key] ?? '', valueOf(key)]);
}

/** Runs each field's parser, which returns null for invalid input. Empty fields are skipped. */
function validateFields<Value extends object>(value: Value, id: string, checks: Partial<Record<keyof Value, readonly [check: (text: string) => number | null, code: ErrorCode]>>): FieldError[] {
  return (Object.entries(checks) as [keyof Value & string, readonly [(text: string) => number | null, ErrorCode]][])
    .filter(([key, [check]]) => value[key] !== '' && check(String(value[key])) === null)
    .map(([key, [, code]]) => ({ field: `${id}.${key}`, code }));
}

// ---- Resources

export interface ResourcesDraft {
  limitCpus: string;
  limitMemory: string;
  reserveCpus: string;
  reserveMemory: string;
}

/** The smallest limits that the daemon accepts. */
const minCpus = 0.001;
const minMemory = 4 * 2 ** 20;
const atLeast = (min: number, read: (text: string) => number | null) => (text: string) => {
  const value = read(text);
  return value === null || (value > 0 && value < min) ? null : value;
};
const checkCpus = [atLeast(minCpus, parseCpus), 'cpus'] as const;
const checkMemory = [atLeast(minMemory, parseBytes), 'memory'] as const;

const cpusText = ({ NanoCPUs = 0 }: Resources = {}): string => (NanoCPUs ? String(NanoCPUs / 1e9) : '');
const amountsOf = (original: Resources | undefined, cpus: string, memory: string): Resources => ({
  ...original, NanoCPUs: Math.round((parseCpus(cpus) ?? 0) * 1e9), MemoryBytes: parseBytes(memory) ?? 0,
});

export const resources: Section<ResourcesDraft> = {
  read({ TaskTemplate: { Resources: { Limits, Reservations } = {} } }) {
    return { limitCpus: cpusText(Limits), limitMemory: formatBytes(Limits?.MemoryBytes), reserveCpus: cpusText(Reservations), reserveMemory: formatBytes(Reservations?.MemoryBytes) };
  },
  write({ TaskTemplate }, value) {
    const original = TaskTemplate.Resources;
    const Limits = amountsOf(original?.Limits, value.limitCpus, value.limitMemory);
    const Reservations = amountsOf(original?.Reservations, value.reserveCpus, value.reserveMemory);
    TaskTemplate.Resources = { ...original, Limits, Reservations };
  },
  validate: (value) => validateFields(value, 'resources', { limitCpus: checkCpus, limitMemory: checkMemory, reserveCpus: checkCpus, reserveMemory: checkMemory }),
  flags(value, before) {
    const names = { limitCpus: 'limit-cpu', limitMemory: 'limit-memory', reserveCpus: 'reserve-cpu', reserveMemory: 'reserve-memory' };
    return changedFlags(value, before, names, (key) => (key.endsWith('Cpus') ? String(parseCpus(value[key]) ?? 0) : formatBytes(parseBytes(value[key]) ?? 0) || '0'));
  },
};

// ---- Placement

const constraint = /^(node\.(id|hostname|role|ip|platform\.(os|arch))|(node|engine)\.labels\.[^\s=!]+) *(==|!=) *\S.*$/i;
const linesOf = (text: string): string[] => text.split(/\r?\n/).map((line) => line.trim()).filter(Boolean);

/** One constraint per line. */
export const placement: Section<string> = {
  read: (spec) => (spec.TaskTemplate.Placement?.Constraints ?? []).join('\n'),
  write({ TaskTemplate }, value) {
    TaskTemplate.Placement = { ...TaskTemplate.Placement, Constraints: linesOf(value) };
  },
  validate(value) {
    const invalid = linesOf(value).find((line) => !constraint.test(line));
    return invalid ? [{ field: 'placement', code: 'constraint', value: invalid }] : [];
  },
  flags: (value, before, { isNew }): Flag[] => [
    ...linesOf(before).filter((line) => !linesOf(value).includes(line)).map((line): Flag => ['constraint-rm', line]),
    ...linesOf(value).filter((line) => !linesOf(before).includes(line)).map((line): Flag => [isNew ? 'constraint' : 'constraint-add', line]),
  ],
};

// ---- Updates and restarts

export interface UpdatesDraft {
  parallelism: string;
  delay: string;
  order: string;
  failure: string;
}

const defaultUpdate = { Parallelism: 1, FailureAction: 'pause', Monitor: 5e9, MaxFailureRatio: 0, Order: 'stop-first' };

export const updates: Section<UpdatesDraft> = {
  read({ UpdateConfig }: ServiceSpec) {
    const { Parallelism, Delay, Order, FailureAction } = { ...defaultUpdate, Delay: 0, ...UpdateConfig };
    return { parallelism: String(Parallelism), delay: formatDuration(Delay), order: Order, failure: FailureAction };
  },
  write(spec, { parallelism, delay, order, failure }) {
    spec.UpdateConfig = { ...defaultUpdate, ...spec.UpdateConfig, Parallelism: parseCount(parallelism) ?? 1, Delay: parseDuration(delay) ?? 0, Order: order, FailureAction: failure };
  },
  validate: (value) => validateFields(value, 'updates', { parallelism: [parseCount, 'count'], delay: [parseDuration, 'duration'] }),
  flags(value, before) {
    const names = { parallelism: 'update-parallelism', delay: 'update-delay', order: 'update-order', failure: 'update-failure-action' };
    const texts = { ...value, parallelism: value.parallelism || '1', delay: formatDuration(parseDuration(value.delay) ?? 0) };
    return changedFlags(value, before, names, (key) => texts[key]);
  },
};

export interface RestartDraft {
  condition: string;
  delay: string;
  /** If empty, there is no limit. */
  attempts: string;
}

const defaultRestart = { Condition: 'any', Delay: 5e9, MaxAttempts: 0 };

export const restart: Section<RestartDraft> = {
  read({ TaskTemplate: { RestartPolicy } }) {
    const { Condition, Delay, MaxAttempts } = { ...defaultRestart, ...RestartPolicy };
    return { condition: Condition, delay: formatDuration(Delay), attempts: MaxAttempts ? String(MaxAttempts) : '' };
  },
  write({ TaskTemplate }, { condition, delay, attempts }) {
    TaskTemplate.RestartPolicy = { ...TaskTemplate.RestartPolicy, Condition: condition, Delay: parseDuration(delay) ?? defaultRestart.Delay, MaxAttempts: parseCount(attempts) ?? 0 };
  },
  validate: (value) => validateFields(value, 'restart', { delay: [parseDuration, 'duration'], attempts: [parseCount, 'count'] }),
  flags(value, before) {
    const names = { condition: 'restart-condition', delay: 'restart-delay', attempts: 'restart-max-attempts' };
    const texts = { ...value, delay: formatDuration(parseDuration(value.delay) ?? defaultRestart.Delay), attempts: value.attempts || '0' };
    return changedFlags(value, before, names, (key) => texts[key]);
  },
};
