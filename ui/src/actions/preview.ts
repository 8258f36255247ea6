// Previews of service and container actions: their effects and the equivalent command.
import { loginFlag } from '../components/login';
import type { Cluster } from '../state/cluster';
import { tagOf } from '../state/events';
import { type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { defineMessages } from '../text/messages';
import { previewEdit, previewNewSettings } from '../form/preview';
import { shellQuote } from '../text/shell_quote';
import { flagsOfMode, describeMode } from './mode';
import { previewNodeAction } from './node_preview';
import { describeGap, describeJobRerun, describeRollingUpdate } from './rolling_update';
import { type ActionPreview, type ContainerActionKind, type LoadedSpecs, type Action, isContainerAction, loginFor, parsePort, replicasOf, desiredTasks } from './action';
import type { ServiceSpec } from './spec';

const msg = defineMessages({
  create: ['New service', 'Servicio nuevo'],
  createPort: ['Port {port} will be published on every node.', 'El puerto {port} se publicará en cada nodo.'],
  doCreate: ['Create {name}', 'Crear {name}'],
  badPort: ['Enter a port such as 80, or a mapping such as 8080:80.', 'Escribe un puerto, como 80, o un par, como 8080:80.'],

  scale: ['Scale {name}', 'Escalar {name}'],
  scaleUp: ['{n} new task will start on the least busy node. Existing tasks ({m}) keep running.|{n} new tasks will start on the least busy nodes. Existing tasks ({m}) keep running.', 'Se iniciará {n} tarea nueva en el nodo menos ocupado. Las tareas actuales ({m}) siguen en ejecución.|Se iniciarán {n} tareas nuevas en los nodos menos ocupados. Las tareas actuales ({m}) siguen en ejecución.'],
  scaleFirst: ['{n} task will start on the least busy node.|{n} tasks will start on the least busy nodes.', 'Se iniciará {n} tarea en el nodo menos ocupado.|Se iniciarán {n} tareas en los nodos menos ocupados.'],
  scaleDown: ['{n} task will stop, leaving {m}.|{n} tasks will stop, leaving {m}.', 'Se detendrá {n} tarea; el total será {m}.|Se detendrán {n} tareas; el total será {m}.'],
  scaleSame: ['No changes.', 'No hay cambios.'],
  scaleZero: ['All tasks will stop.', 'Se detendrán todas las tareas.'],
  silent: ['{name} will be unavailable.', '{name} dejará de estar disponible.'],
  doScale: ['Scale to {n}', 'Escalar a {n}'],

  update: ['Update {name}', 'Actualizar {name}'],
  rollback: ['Roll back {name}', 'Revertir {name}'],
  restart: ['Restart {name}', 'Reiniciar {name}'],
  rollbackHalf: ['The update will stop. {n} task will roll back to {tag}; the others are unchanged.|The update will stop. {n} tasks will roll back to {tag}; the others are unchanged.', 'La actualización se detendrá. {n} tarea volverá a {tag}; las demás no cambian.|La actualización se detendrá. {n} tareas volverán a {tag}; las demás no cambian.'],
  alsoReplicas: ['The number of replicas also changes from {a} back to {b}.', 'El número de réplicas también vuelve de {a} a {b}.'],
  doUpdate: ['Update to {tag}', 'Actualizar a {tag}'],
  doRollback: ['Roll back to tag {tag}', 'Revertir a la etiqueta {tag}'],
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

/** A job is rerun instead of being updated task by task. */
const describeReplacement = ({ name, mode }: ServiceRow, tasks: number, tag: string, spec: ServiceSpec | undefined): string[] =>
  (isJob(mode) ? [describeJobRerun()] : describeRollingUpdate(tasks, name, tag, spec));

function previewScale(service: ServiceRow, action: Action): ActionPreview {
  const { name } = service;
  const wanted = replicasOf(service);
  const to = action.replicas ?? wanted;
  const change = to - wanted;
  let effects = msg('scaleSame');
  if (change > 0) effects = msg(wanted ? 'scaleUp' : 'scaleFirst', { n: change, m: wanted });
  if (change < 0) effects = to ? msg('scaleDown', { n: -change, m: to }) : msg('scaleZero');
  if (change && isJob(service.mode)) effects = describeJobRerun();
  return {
    title: msg('scale', { name }), effects: [effects], warnings: change < 0 && !to && !isJob(service.mode) ? [msg('silent', { name })] : [],
    command: `panal service scale ${shellQuote(`${name}=${to}`)}`, submitLabel: msg('doScale', { n: to }), isReady: change !== 0,
  };
}

function previewUpdate(service: ServiceRow, action: Action, tasks: number, loaded: LoadedSpecs): ActionPreview {
  const { name } = service;
  const { image = '' } = action;
  const args = ['panal service update', ...(loginFor(action) ? [loginFlag] : []), '--image', image ? shellQuote(image) : '\u2026', shellQuote(name)];
  return {
    title: msg('update', { name }), effects: describeReplacement(service, tasks, tagOf(service.image), loaded.service?.Spec), warnings: [],
    command: args.join(' '), submitLabel: msg('doUpdate', { tag: tagOf(image) || '\u2026' }),
    isReady: image !== '' && !/[\s:/]$/.test(image),
  };
}

function previewRollback(service: ServiceRow, affected: readonly TaskRow[], tasks: number, { service: spec }: LoadedSpecs): ActionPreview {
  const { name, update } = service;
  const image = spec?.PreviousSpec?.TaskTemplate.ContainerSpec.Image ?? update?.image_before;
  const tag = tagOf(image);
  const isSame = !tag || tag === tagOf(service.image);
  const isPartial = affected.length < tasks;
  const effects = isPartial ? [msg('rollbackHalf', { n: affected.length, tag })] : describeReplacement(service, tasks, tagOf(service.image), { ...spec?.Spec, UpdateConfig: spec?.Spec.RollbackConfig ?? {} } as ServiceSpec);
  const before = spec?.PreviousSpec?.Mode.Replicated?.Replicas;
  if (before !== undefined && before !== service.wanted) effects.push(msg('alsoReplicas', { a: service.wanted ?? 0, b: before }));
  return {
    title: msg('rollback', { name }), effects, warnings: [], command: `panal service rollback ${shellQuote(name)}`,
    submitLabel: isSame ? msg('doRollbackSame') : msg('doRollback', { tag }), isReady: true,
  };
}

function previewServiceAction(cluster: Cluster, service: ServiceRow, action: Action, affected: readonly TaskRow[], loaded: LoadedSpecs): ActionPreview {
  const { name } = service;
  const tasks = desiredTasks(cluster, service.id).length;
  if (action.kind === 'scale') return previewScale(service, action);
  if (action.kind === 'update') return previewUpdate(service, action, tasks, loaded);
  if (action.kind === 'edit') return previewEdit(cluster, service, action, affected, tasks);
  if (action.kind === 'rollback') return previewRollback(service, affected, tasks, loaded);
  if (action.kind === 'restart') {
    const effects = describeReplacement(service, tasks, tagOf(service.image), loaded.service?.Spec);
    return { title: msg('restart', { name }), effects, warnings: [], command: `panal service update --force ${shellQuote(name)}`, submitLabel: msg('doRestart'), isReady: true };
  }
  return {
    title: msg('remove', { name }), effects: [msg('removeWhat', { n: tasks })], warnings: service.running ? [msg('silent', { name })] : [],
    command: `panal service rm ${shellQuote(name)}`, submitLabel: msg('doRemove'), isReady: true, isDestructive: true,
  };
}

function previewContainerAction(cluster: Cluster, service: ServiceRow, kind: ContainerActionKind, containers: number): ActionPreview {
  const { name, stack, running = 0 } = service;
  const n = containers;
  const verb = { start: 'start', stop: 'stop', again: 'restart', discard: stack ? 'rm --force --stop' : 'rm --force' }[kind];
  const place = cluster.isRemote(service) ? `--node ${shellQuote(cluster.nodeName(service.node))} ` : '';
  const command = stack ? `panal compose --project-name ${shellQuote(stack)} ${verb} ${shellQuote(name)}` : `panal ${verb} ${place}${shellQuote(name)}`;
  const common = { warnings: [] as string[], command, isReady: n > 0 };
  const outage = running ? [msg('silent', { name })] : [];
  switch (kind) {
    case 'start':
      return { ...common, title: msg('start', { name }), effects: [msg('startWhat', { n })], submitLabel: msg('doStart') };
    case 'stop':
      return { ...common, title: msg('stop', { name }), effects: [msg('stopWhat', { n })], warnings: outage, submitLabel: msg('doStop') };
    case 'again':
      return { ...common, title: msg('restart', { name }), effects: [msg('againWhat', { n }), describeGap(name)], submitLabel: msg('doRestart') };
    case 'discard':
      return { ...common, title: msg('remove', { name }), effects: [msg('discardWhat', { n })], warnings: outage, submitLabel: msg('doRemove') };
  }
}

function previewCreate(cluster: Cluster, action: Action): ActionPreview {
  const { name = '', image = '', replicas = 1, port = '', draft } = action;
  const settings = previewNewSettings(cluster, draft);
  const published = parsePort(port);
  const effects = [describeMode(action) || msg('scaleFirst', { n: replicas })];
  if (published) effects.push(msg('createPort', { port: String(published.published) }));
  const isInvalid = port.trim() !== '' && !published;
  const args = ['panal service create --name', shellQuote(name || '\u2026'), ...flagsOfMode(action)];
  if (published) args.push(`--publish ${published.published}:${published.target}`);
  if (loginFor(action)) args.push(loginFlag);
  return {
    title: msg('create'), effects, warnings: [...(isInvalid ? [msg('badPort')] : []), ...settings.warnings], command: [...args, ...settings.flags, image ? shellQuote(image) : '\u2026', settings.command].join(' ').trim(),
    submitLabel: msg('doCreate', { name: name || '\u2026' }), isReady: name !== '' && image !== '' && !isInvalid && !settings.isInvalid,
  };
}

export function previewAction(cluster: Cluster, action: Action, affected: readonly TaskRow[]): ActionPreview | null {
  const { loaded = {} } = action;
  if (action.kind === 'create') return previewCreate(cluster, action);
  const service = cluster.service(action.target);
  if (service && isContainerAction(action.kind)) return previewContainerAction(cluster, service, action.kind, affected.length);
  if (service) return previewServiceAction(cluster, service, action, affected, loaded);
  const node = cluster.node(action.target);
  if (!node) return null;
  return previewNodeAction(cluster, node, action, affected);
}
