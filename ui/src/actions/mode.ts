// Docker's four service modes: their labels, specs, flags and descriptions.
import { defineMessages } from '../text/messages';
import type { Action, Mode } from './action';
import type { ServiceSpec } from './spec';

export const modes = ['replicated', 'global', 'replicated-job', 'global-job'] as const satisfies Mode[];

const msg = defineMessages<Mode | 'inAll' | 'atOnce' | 'everywhere' | 'everywhereOnce'>({
  'replicated': ['replicated', 'replicado'],
  'global': ['global (one per node)', 'global (una por nodo)'],
  'replicated-job': ['replicated job', 'trabajo replicado'],
  'global-job': ['global job', 'trabajo global'],
  'inAll': ['{n} task will run until it completes successfully.|Tasks will run, {m} at a time, until {n} have completed successfully.', 'Se ejecutará {n} tarea hasta que termine correctamente.|Se ejecutarán tareas, de {m} en {m}, hasta que {n} terminen correctamente.'],
  'atOnce': ['Tasks will run in parallel until {n} have completed successfully.', 'Se ejecutarán tareas en paralelo hasta que {n} terminen correctamente.'],
  'everywhere': ['One task will run on every node, including nodes that join later.', 'Se ejecutará una tarea en cada nodo, incluidos los que se unan después.'],
  'everywhereOnce': ['One task will run on every node until it completes successfully.', 'Se ejecutará una tarea en cada nodo hasta que termine correctamente.'],
});

export const modeName = (mode: Mode): string => msg(mode);

/** A job never runs more tasks at once than it has completions. */
export const maxConcurrentOf = ({ replicas = 1, maxConcurrent = replicas }: Action): number => Math.min(maxConcurrent, replicas);

export function specOfMode(action: Action): ServiceSpec['Mode'] {
  const { mode, replicas = 1 } = action;
  switch (mode) {
    case 'global': return { Global: {} };
    case 'global-job': return { GlobalJob: {} };
    case 'replicated-job': return { ReplicatedJob: { MaxConcurrent: maxConcurrentOf(action), TotalCompletions: replicas } };
    default: return { Replicated: { Replicas: replicas } };
  }
}

export function flagsOfMode(action: Action): string[] {
  const { mode = 'replicated', replicas = 1 } = action;
  const hasCount = replicas !== 1 && !mode.startsWith('global');
  const maxConcurrent = maxConcurrentOf(action);
  return [
    ...(mode === 'replicated' ? [] : [`--mode ${mode}`]),
    ...(hasCount ? [`--replicas ${replicas}`] : []),
    ...(mode === 'replicated-job' && maxConcurrent !== replicas ? [`--max-concurrent ${maxConcurrent}`] : []),
  ];
}

/**
 * Describes how a new service's tasks will run. Returns '' for a replicated service, which uses the text for scaling.
 */
export function describeMode(action: Action): string {
  const { mode, replicas = 1 } = action;
  if (mode === 'global') return msg('everywhere');
  if (mode === 'global-job') return msg('everywhereOnce');
  const maxConcurrent = maxConcurrentOf(action);
  return mode === 'replicated-job' ? msg(maxConcurrent < replicas || replicas === 1 ? 'inAll' : 'atOnce', { n: replicas, m: maxConcurrent }) : '';
}
