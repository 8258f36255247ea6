// What will happen, in words, before it does; and the command that does the same.
import { loginFlag } from '../components/login';
import type { Cluster } from '../state/cluster';
import { tagOf } from '../state/events';
import { type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { speak } from '../text/messages';
import { ofEdit, ofSettings } from '../form/preview';
import { quoted } from '../text/shell_quote';
import { flagsOfMode, modeInWords } from './mode';
import { aboutNode } from './node_preview';
import { type ContainerAct, type Known, type Question, isAboutContainers, loginFor, portOf, replicasOf, wantedTasks } from './action';
import type { ServiceSpec } from './spec';

const say = speak({
  create: ['New service', 'Servicio nuevo'],
  createPort: ['Port {port} will be published on every node.', 'El puerto {port} se publicará en cada nodo.'],
  doCreate: ['Create {name}', 'Crear {name}'],
  badPort: ['Enter a port such as 80, or a mapping such as 8080:80.', 'Escribe un puerto, como 80, o un par, como 8080:80.'],

  scale: ['Scale {name}', 'Escalar {name}'],
  scaleUp: ['{n} new task will start on the least busy node. Existing tasks ({m}) keep running.|{n} new tasks will start on the least busy nodes. Existing tasks ({m}) keep running.', 'Se iniciará {n} tarea nueva en el nodo menos ocupado. Las tareas actuales ({m}) siguen en ejecución.|Se iniciarán {n} tareas nuevas en los nodos menos ocupados. Las tareas actuales ({m}) siguen en ejecución.'],
  scaleFirst: ['{n} task will start on the least busy node.|{n} tasks will start on the least busy nodes.', 'Se iniciará {n} tarea en el nodo menos ocupado.|Se iniciarán {n} tareas en los nodos menos ocupados.'],
  scaleDown: ['{n} task will stop, leaving {m}.|{n} tasks will stop, leaving {m}.', 'Se detendrá {n} tarea; el total será {m}.|Se detendrán {n} tareas; el total será {m}.'],
  scaleSame: ['No changes.', 'No hay cambios.'],
  job: ['The job will run again with these settings. A scheduled job waits for its next run.', 'El trabajo se ejecutará de nuevo con esta configuración. Si está programado, espera a su próxima ejecución.'],
  scaleZero: ['All tasks will stop.', 'Se detendrán todas las tareas.'],
  silent: ['{name} will be unavailable.', '{name} dejará de estar disponible.'],
  doScale: ['Scale to {n}', 'Escalar a {n}'],

  update: ['Update {name}', 'Actualizar {name}'],
  rollback: ['Roll back {name}', 'Revertir {name}'],
  restart: ['Restart {name}', 'Reiniciar {name}'],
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
  rollbackHalf: ['The update will stop. {n} task will roll back to {tag}; the others are unchanged.|The update will stop. {n} tasks will roll back to {tag}; the others are unchanged.', 'La actualización se detendrá. {n} tarea volverá a {tag}; las demás no cambian.|La actualización se detendrá. {n} tareas volverán a {tag}; las demás no cambian.'],
  alsoReplicas: ['The number of replicas also changes from {a} back to {b}.', 'El número de réplicas también vuelve de {a} a {b}.'],
  doUpdate: ['Update to {tag}', 'Actualizar a {tag}'],
  doRollback: ['Roll back to {tag}', 'Revertir a {tag}'],
  doRollbackSame: ['Roll back to the previous version', 'Revertir a la versión anterior'],
  doRestart: ['Restart', 'Reiniciar'],

  remove: ['Remove {name}', 'Borrar {name}'],
  removeWhat: ['The service will be removed and its task will stop. Volumes are kept.|The service will be removed and its {n} tasks will stop. Volumes are kept.', 'Se borrará el servicio y se detendrá su tarea. Los volúmenes se conservan.|Se borrará el servicio y se detendrán sus {n} tareas. Los volúmenes se conservan.'],
  doRemove: ['Remove service', 'Borrar el servicio'],

  start: ['Start {name}', 'Iniciar {name}'],
  startWhat: ['{n} container will start.|{n} containers will start.', 'Se iniciará {n} contenedor.|Se iniciarán {n} contenedores.'],
  doStart: ['Start', 'Iniciar'],
  stop: ['Stop {name}', 'Detener {name}'],
  stopWhat: ['{n} container will stop. Its files are kept.|{n} containers will stop. Their files are kept.', 'Se detendrá {n} contenedor. Sus archivos se conservan.|Se detendrán {n} contenedores. Sus archivos se conservan.'],
  doStop: ['Stop', 'Detener'],
  againWhat: ['{n} container will restart.|{n} containers will restart.', 'Se reiniciará {n} contenedor.|Se reiniciarán {n} contenedores.'],
  discardWhat: ['{n} container will be removed, along with any data that is not in a volume.|{n} containers will be removed, along with any data that is not in a volume.', 'Se borrará {n} contenedor, junto con los datos que no estén en un volumen.|Se borrarán {n} contenedores, junto con los datos que no estén en un volumen.'],
});

export interface Outlook {
  title: string;
  what: string[];
  /** What will stop answering. */
  warnings: string[];
  command: string;
  go: string;
  /** Whether there is anything to do. */
  isReady: boolean;
  isGrave?: boolean;
}

/** How tasks are replaced. `tag`: of the image that serves now; '' where the image stays. */
export function turns(tasks: number, name: string, tag: string, spec: ServiceSpec | undefined): string[] {
  const { Parallelism = 1, Order = 'stop-first', FailureAction = 'pause' } = spec?.UpdateConfig ?? {};
  const after = { rollback: tag ? 'back' : 'backSame', continue: 'continue', pause: 'pause' } as const;
  const fails = say(after[FailureAction as keyof typeof after] ?? 'pause', { tag });
  if (!tasks) return [];
  if (tasks === 1) return [say('one'), say(Order === 'start-first' ? 'oneNoGap' : 'oneGap', { name }), fails];
  const isAtOnce = Parallelism === 0 || Parallelism >= tasks;
  const how = isAtOnce ? 'atOnce' : Parallelism === 1 ? 'oneByOne' : 'several';
  const gap = isAtOnce && Order !== 'start-first' ? [say('oneGap', { name })] : [];
  return [say(how, { n: tasks, k: Parallelism }), ...gap, fails];
}

export const jobAgain = (): string => say('job');

/** A job has no turns. */
const replacing = ({ name, mode }: ServiceRow, tasks: number, tag: string, spec: ServiceSpec | undefined): string[] =>
  (isJob(mode) ? [jobAgain()] : turns(tasks, name, tag, spec));

function ofScale(service: ServiceRow, question: Question): Outlook {
  const { name } = service;
  const wanted = replicasOf(service);
  const to = question.replicas ?? wanted;
  const change = to - wanted;
  let what = say('scaleSame');
  if (change > 0) what = say(wanted ? 'scaleUp' : 'scaleFirst', { n: change, m: wanted });
  if (change < 0) what = to ? say('scaleDown', { n: -change, m: to }) : say('scaleZero');
  if (change && isJob(service.mode)) what = say('job');
  return {
    title: say('scale', { name }), what: [what], warnings: change < 0 && !to && !isJob(service.mode) ? [say('silent', { name })] : [],
    command: `docker service scale ${quoted(`${name}=${to}`)}`, go: say('doScale', { n: to }), isReady: change !== 0,
  };
}

function ofUpdate(service: ServiceRow, question: Question, tasks: number, known: Known): Outlook {
  const { name } = service;
  const { image = '' } = question;
  const words = ['docker service update', ...(loginFor(question) ? [loginFlag] : []), '--image', image ? quoted(image) : '\u2026', quoted(name)];
  return {
    title: say('update', { name }), what: replacing(service, tasks, tagOf(service.image), known.service?.Spec), warnings: [],
    command: words.join(' '), go: say('doUpdate', { tag: tagOf(image) || '\u2026' }),
    isReady: image !== '' && !/[\s:/]$/.test(image),
  };
}

function ofRollback(service: ServiceRow, touched: readonly TaskRow[], tasks: number, { service: spec }: Known): Outlook {
  const { name, update } = service;
  const image = spec?.PreviousSpec?.TaskTemplate.ContainerSpec.Image ?? update?.image_before;
  const tag = tagOf(image);
  const isSame = !tag || tag === tagOf(service.image);
  const isHalfWay = touched.length < tasks;
  const what = isHalfWay ? [say('rollbackHalf', { n: touched.length, tag })] : replacing(service, tasks, tagOf(service.image), { ...spec?.Spec, UpdateConfig: spec?.Spec.RollbackConfig ?? {} } as ServiceSpec);
  const before = spec?.PreviousSpec?.Mode.Replicated?.Replicas;
  if (before !== undefined && before !== service.wanted) what.push(say('alsoReplicas', { a: service.wanted ?? 0, b: before }));
  return {
    title: say('rollback', { name }), what, warnings: [], command: `docker service rollback ${quoted(name)}`,
    go: isSame ? say('doRollbackSame') : say('doRollback', { tag }), isReady: true,
  };
}

function aboutService(cluster: Cluster, service: ServiceRow, question: Question, touched: readonly TaskRow[], known: Known): Outlook {
  const { name } = service;
  const tasks = wantedTasks(cluster, service.id).length;
  if (question.kind === 'scale') return ofScale(service, question);
  if (question.kind === 'update') return ofUpdate(service, question, tasks, known);
  if (question.kind === 'edit') return ofEdit(cluster, service, question, touched, tasks);
  if (question.kind === 'rollback') return ofRollback(service, touched, tasks, known);
  if (question.kind === 'restart') {
    const what = replacing(service, tasks, tagOf(service.image), known.service?.Spec);
    return { title: say('restart', { name }), what, warnings: [], command: `docker service update --force ${quoted(name)}`, go: say('doRestart'), isReady: true };
  }
  return {
    title: say('remove', { name }), what: [say('removeWhat', { n: tasks })], warnings: service.running ? [say('silent', { name })] : [],
    command: `docker service rm ${quoted(name)}`, go: say('doRemove'), isReady: true, isGrave: true,
  };
}

function aboutContainers(service: ServiceRow, kind: ContainerAct, containers: number): Outlook {
  const { name, stack, running = 0 } = service;
  const n = containers;
  const verb = { start: 'start', stop: 'stop', again: 'restart', discard: stack ? 'rm --force --stop' : 'rm --force' }[kind];
  const command = stack ? `docker compose --project-name ${quoted(stack)} ${verb} ${quoted(name)}` : `docker ${verb} ${quoted(name)}`;
  const about = { warnings: [] as string[], command, isReady: n > 0 };
  const silent = running ? [say('silent', { name })] : [];
  switch (kind) {
    case 'start':
      return { ...about, title: say('start', { name }), what: [say('startWhat', { n })], go: say('doStart') };
    case 'stop':
      return { ...about, title: say('stop', { name }), what: [say('stopWhat', { n })], warnings: silent, go: say('doStop') };
    case 'again':
      return { ...about, title: say('restart', { name }), what: [say('againWhat', { n }), say('oneGap', { name })], go: say('doRestart') };
    case 'discard':
      return { ...about, title: say('remove', { name }), what: [say('discardWhat', { n })], warnings: silent, go: say('doRemove') };
  }
}

function ofCreate(cluster: Cluster, question: Question): Outlook {
  const { name = '', image = '', replicas = 1, port = '', draft } = question;
  const more = ofSettings(cluster, draft);
  const published = portOf(port);
  const what = [modeInWords(question) || say('scaleFirst', { n: replicas })];
  if (published) what.push(say('createPort', { port: String(published.published) }));
  const isWrong = port.trim() !== '' && !published;
  const words = ['docker service create --name', quoted(name || '\u2026'), ...flagsOfMode(question)];
  if (published) words.push(`--publish ${published.published}:${published.target}`);
  if (loginFor(question)) words.push(loginFlag);
  return {
    title: say('create'), what, warnings: [...(isWrong ? [say('badPort')] : []), ...more.warnings], command: [...words, ...more.flags, image ? quoted(image) : '\u2026', more.command].join(' ').trim(),
    go: say('doCreate', { name: name || '\u2026' }), isReady: name !== '' && image !== '' && !isWrong && !more.isWrong,
  };
}

export function outlookOf(cluster: Cluster, question: Question, touched: readonly TaskRow[]): Outlook | null {
  const { known = {} } = question;
  if (question.kind === 'create') return ofCreate(cluster, question);
  const service = cluster.service(question.about);
  if (service && isAboutContainers(question.kind)) return aboutContainers(service, question.kind, touched.length);
  if (service) return aboutService(cluster, service, question, touched, known);
  const node = cluster.node(question.about);
  if (!node) return null;
  return aboutNode(cluster, node, question, touched);
}
