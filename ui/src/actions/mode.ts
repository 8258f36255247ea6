// How many tasks a new service has, and whether they run for good: Docker's four modes.
import { speak } from '../text/messages';
import type { Question } from './action';
import type { ServiceSpec } from './spec';

export const modes = ['replicated', 'global', 'replicated-job', 'global-job'] as const;
export type Mode = (typeof modes)[number];

const say = speak<Mode | 'inAll' | 'atOnce' | 'everywhere' | 'everywhereOnce'>({
  'replicated': ['replicated', 'replicado'],
  'global': ['global (one per node)', 'global (una por nodo)'],
  'replicated-job': ['replicated job', 'trabajo replicado'],
  'global-job': ['global job', 'trabajo global'],
  'inAll': ['{n} task will run until it completes successfully.|Tasks will run, {m} at a time, until {n} have completed successfully.', 'Se ejecutará {n} tarea hasta que termine correctamente.|Se ejecutarán tareas, de {m} en {m}, hasta que {n} terminen correctamente.'],
  'atOnce': ['Tasks will run in parallel until {n} have completed successfully.', 'Se ejecutarán tareas en paralelo hasta que {n} terminen correctamente.'],
  'everywhere': ['One task will run on every node, including nodes that join later.', 'Se ejecutará una tarea en cada nodo, incluidos los que se unan después.'],
  'everywhereOnce': ['One task will run on every node until it completes successfully.', 'Se ejecutará una tarea en cada nodo hasta que termine correctamente.'],
});

export const modeName = (mode: Mode): string => say(mode);

/** How many tasks of a job run at a time: never more than there are to end. */
export const atOnceOf = ({ replicas = 1, atOnce = replicas }: Question): number => Math.min(atOnce, replicas);

export function specOfMode(question: Question): ServiceSpec['Mode'] {
  const { mode, replicas = 1 } = question;
  switch (mode) {
    case 'global': return { Global: {} };
    case 'global-job': return { GlobalJob: {} };
    case 'replicated-job': return { ReplicatedJob: { MaxConcurrent: atOnceOf(question), TotalCompletions: replicas } };
    default: return { Replicated: { Replicas: replicas } };
  }
}

export function flagsOfMode(question: Question): string[] {
  const { mode = 'replicated', replicas = 1 } = question;
  const hasCount = replicas !== 1 && !mode.startsWith('global');
  const atOnce = atOnceOf(question);
  return [
    ...(mode === 'replicated' ? [] : [`--mode ${mode}`]),
    ...(hasCount ? [`--replicas ${replicas}`] : []),
    ...(mode === 'replicated-job' && atOnce !== replicas ? [`--max-concurrent ${atOnce}`] : []),
  ];
}

/** What the tasks of a new service will do; '' for replicas, of which scaling speaks, too. */
export function modeInWords(question: Question): string {
  const { mode, replicas = 1 } = question;
  if (mode === 'global') return say('everywhere');
  if (mode === 'global-job') return say('everywhereOnce');
  const atOnce = atOnceOf(question);
  return mode === 'replicated-job' ? say(atOnce < replicas || replicas === 1 ? 'inAll' : 'atOnce', { n: replicas, m: atOnce }) : '';
}
