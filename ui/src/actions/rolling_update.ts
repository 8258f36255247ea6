// Describes how an update replaces the tasks of a service.
import { defineMessages } from '../text/messages';
import type { ServiceSpec } from './spec';

const msg = defineMessages({
  job: ['The job will run again with these settings. A scheduled job waits for its next run.', 'El trabajo se ejecutará de nuevo con esta configuración. Si está programado, espera a su próxima ejecución.'],
  one: ['The only task will be replaced.', 'Se reemplazará la única tarea.'],
  oneGap: ['{name} will be briefly unavailable.', '{name} no estará disponible por un momento.'],
  oneNoGap: ['The new task starts first, so {name} stays available.', 'La tarea nueva se inicia primero, así que {name} sigue disponible.'],
  oneByOne: ['The {n} tasks will be replaced one at a time while the others keep running.', 'Las {n} tareas se reemplazarán de una en una, mientras las demás siguen en ejecución.'],
  several: ['The {n} tasks will be replaced {k} at a time while the others keep running.', 'Las {n} tareas se reemplazarán de {k} en {k}, mientras las demás siguen en ejecución.'],
  atOnce: ['All {n} tasks will be replaced at once.', 'Las {n} tareas se reemplazarán a la vez.'],
  pause: ['If a task fails, the update pauses.', 'Si una tarea falla, la actualización se pausa.'],
  continue: ['The update continues even if tasks fail.', 'La actualización continúa aunque fallen tareas.'],
  back: ['If a task fails, the service automatically rolls back to {tag}.', 'Si una tarea falla, el servicio se revierte automáticamente a {tag}.'],
  backSame: ['If a task fails, the service automatically rolls back to the previous version.', 'Si una tarea falla, el servicio se revierte automáticamente a la versión anterior.'],
});

/** Describes how tasks are replaced. `tag` is the current image's tag, or '' if the image does not change. */
export function describeRollingUpdate(tasks: number, name: string, tag: string, spec: ServiceSpec | undefined): string[] {
  const { Parallelism = 1, Order = 'stop-first', FailureAction = 'pause' } = spec?.UpdateConfig ?? {};
  const failureMessages = { rollback: tag ? 'back' : 'backSame', continue: 'continue', pause: 'pause' } as const;
  const onFailure = msg(failureMessages[FailureAction as keyof typeof failureMessages] ?? 'pause', { tag });
  if (!tasks) return [];
  if (tasks === 1) return [msg('one'), msg(Order === 'start-first' ? 'oneNoGap' : 'oneGap', { name }), onFailure];
  const isAtOnce = Parallelism === 0 || Parallelism >= tasks;
  const pace = isAtOnce ? 'atOnce' : Parallelism === 1 ? 'oneByOne' : 'several';
  const outage = isAtOnce && Order !== 'start-first' ? [msg('oneGap', { name })] : [];
  return [msg(pace, { n: tasks, k: Parallelism }), ...outage, onFailure];
}

export const describeJobRerun = (): string => msg('job');

export const describeGap = (name: string): string => msg('oneGap', { name });
