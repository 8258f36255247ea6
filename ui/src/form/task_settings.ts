// How much a task may take, where it may run, how it is replaced and started again.
import type { Resources, ServiceSpec } from '../actions/spec';
import { bytesOf, bytesText, countOf, cpusOf, durationOf, durationText } from './units';
import type { Fault, Flag, Part, Why } from './section';

/** Flags of the fields that are no longer what they were; `blank`: what takes a value away again. */
function changed<Value extends object>(value: Value, before: Value, names: Partial<Record<keyof Value, string>>, textOf: (key: keyof Value) => string): Flag[] {
  const keys = Object.keys(names) as (keyof Value)[];
  return keys.filter((key) => value[key] !== before[key]).map((key) => [names[key] ?? '', textOf(key)]);
}

/** Each check returns null for what is wrong; an empty field has nothing to check. */
function faulty<Value extends object>(value: Value, id: string, checks: Partial<Record<keyof Value, readonly [check: (text: string) => number | null, why: Why]>>): Fault[] {
  return (Object.entries(checks) as [keyof Value & string, readonly [(text: string) => number | null, Why]][])
    .filter(([key, [check]]) => value[key] !== '' && check(String(value[key])) === null)
    .map(([key, [, why]]) => ({ field: `${id}.${key}`, why }));
}

// ---- resources

export interface ResourcesDraft {
  limitCpus: string;
  limitMemory: string;
  reserveCpus: string;
  reserveMemory: string;
}

/** What the engine takes as the least of a limit. */
const leastCpus = 0.001;
const leastMemory = 4 * 2 ** 20;
const atLeast = (least: number, read: (text: string) => number | null) => (text: string) => {
  const value = read(text);
  return value === null || (value > 0 && value < least) ? null : value;
};
const checkCpus = [atLeast(leastCpus, cpusOf), 'cpus'] as const;
const checkMemory = [atLeast(leastMemory, bytesOf), 'memory'] as const;

const cpusText = ({ NanoCPUs = 0 }: Resources = {}): string => (NanoCPUs ? String(NanoCPUs / 1e9) : '');
const amountsOf = (was: Resources | undefined, cpus: string, memory: string): Resources => ({
  ...was, NanoCPUs: Math.round((cpusOf(cpus) ?? 0) * 1e9), MemoryBytes: bytesOf(memory) ?? 0,
});

export const resources: Part<ResourcesDraft> = {
  read({ TaskTemplate: { Resources: { Limits, Reservations } = {} } }) {
    return { limitCpus: cpusText(Limits), limitMemory: bytesText(Limits?.MemoryBytes), reserveCpus: cpusText(Reservations), reserveMemory: bytesText(Reservations?.MemoryBytes) };
  },
  write({ TaskTemplate }, value) {
    const was = TaskTemplate.Resources;
    const Limits = amountsOf(was?.Limits, value.limitCpus, value.limitMemory);
    const Reservations = amountsOf(was?.Reservations, value.reserveCpus, value.reserveMemory);
    TaskTemplate.Resources = { ...was, Limits, Reservations };
  },
  faults: (value) => faulty(value, 'resources', { limitCpus: checkCpus, limitMemory: checkMemory, reserveCpus: checkCpus, reserveMemory: checkMemory }),
  flags(value, before) {
    const names = { limitCpus: 'limit-cpu', limitMemory: 'limit-memory', reserveCpus: 'reserve-cpu', reserveMemory: 'reserve-memory' };
    return changed(value, before, names, (key) => (key.endsWith('Cpus') ? String(cpusOf(value[key]) ?? 0) : bytesText(bytesOf(value[key]) ?? 0) || '0'));
  },
};

// ---- placement

const constraint = /^(node\.(id|hostname|role|ip|platform\.(os|arch))|(node|engine)\.labels\.[^\s=!]+) *(==|!=) *\S.*$/i;
const linesOf = (text: string): string[] => text.split(/\r?\n/).map((line) => line.trim()).filter(Boolean);

/** Constraints, one a line. */
export const placement: Part<string> = {
  read: (spec) => (spec.TaskTemplate.Placement?.Constraints ?? []).join('\n'),
  write({ TaskTemplate }, value) {
    TaskTemplate.Placement = { ...TaskTemplate.Placement, Constraints: linesOf(value) };
  },
  faults(value) {
    const wrong = linesOf(value).find((line) => !constraint.test(line));
    return wrong ? [{ field: 'placement', why: 'constraint', what: wrong }] : [];
  },
  flags: (value, before, { isNew }): Flag[] => [
    ...linesOf(before).filter((line) => !linesOf(value).includes(line)).map((line): Flag => ['constraint-rm', line]),
    ...linesOf(value).filter((line) => !linesOf(before).includes(line)).map((line): Flag => [isNew ? 'constraint' : 'constraint-add', line]),
  ],
};

// ---- updates and restarts

export interface UpdatesDraft {
  parallelism: string;
  delay: string;
  order: string;
  failure: string;
}

const usualUpdate = { Parallelism: 1, FailureAction: 'pause', Monitor: 5e9, MaxFailureRatio: 0, Order: 'stop-first' };

export const updates: Part<UpdatesDraft> = {
  read({ UpdateConfig }: ServiceSpec) {
    const { Parallelism, Delay, Order, FailureAction } = { ...usualUpdate, Delay: 0, ...UpdateConfig };
    return { parallelism: String(Parallelism), delay: durationText(Delay), order: Order, failure: FailureAction };
  },
  write(spec, { parallelism, delay, order, failure }) {
    spec.UpdateConfig = { ...usualUpdate, ...spec.UpdateConfig, Parallelism: countOf(parallelism) ?? 1, Delay: durationOf(delay) ?? 0, Order: order, FailureAction: failure };
  },
  faults: (value) => faulty(value, 'updates', { parallelism: [countOf, 'count'], delay: [durationOf, 'duration'] }),
  flags(value, before) {
    const names = { parallelism: 'update-parallelism', delay: 'update-delay', order: 'update-order', failure: 'update-failure-action' };
    const texts = { ...value, parallelism: value.parallelism || '1', delay: durationText(durationOf(value.delay) ?? 0) };
    return changed(value, before, names, (key) => texts[key]);
  },
};

export interface RestartDraft {
  condition: string;
  delay: string;
  /** Empty: as often as it takes. */
  attempts: string;
}

const usualRestart = { Condition: 'any', Delay: 5e9, MaxAttempts: 0 };

export const restart: Part<RestartDraft> = {
  read({ TaskTemplate: { RestartPolicy } }) {
    const { Condition, Delay, MaxAttempts } = { ...usualRestart, ...RestartPolicy };
    return { condition: Condition, delay: durationText(Delay), attempts: MaxAttempts ? String(MaxAttempts) : '' };
  },
  write({ TaskTemplate }, { condition, delay, attempts }) {
    TaskTemplate.RestartPolicy = { ...TaskTemplate.RestartPolicy, Condition: condition, Delay: durationOf(delay) ?? usualRestart.Delay, MaxAttempts: countOf(attempts) ?? 0 };
  },
  faults: (value) => faulty(value, 'restart', { delay: [durationOf, 'duration'], attempts: [countOf, 'count'] }),
  flags(value, before) {
    const names = { condition: 'restart-condition', delay: 'restart-delay', attempts: 'restart-max-attempts' };
    const texts = { ...value, delay: durationText(durationOf(value.delay) ?? usualRestart.Delay), attempts: value.attempts || '0' };
    return changed(value, before, names, (key) => texts[key]);
  },
};
