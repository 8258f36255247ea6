// What a service's other settings will do, in words, before they are sent.
import { isMet } from '../actions/constraints';
import { type Question, constraintsOf } from '../actions/action';
import { type ServiceSpec, hasSameTasks } from '../actions/spec';
import { type Outlook, jobAgain, turns } from '../actions/preview';
import { answers } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { lineOf } from './arguments';
import { type Draft, type PartName, changedParts, faultsOf, flagsOf, written } from './draft';
import { flagInWords, partName } from './messages';

const say = speak({
  title: ['Settings of {name}', 'Configuración de {name}'],
  reading: ['Loading the current settings.', 'Cargando la configuración actual.'],
  same: ['No changes yet.', 'Todavía no hay cambios.'],
  replaced: ['These changes replace the tasks: {parts}.', 'Estos cambios reemplazan las tareas: {parts}.'],
  kept: ['These changes apply without replacing tasks: {parts}.', 'Estos cambios se aplican sin reemplazar tareas: {parts}.'],
  moved: ['{n} task will move, because its node no longer satisfies the constraints.|{n} tasks will move, because their nodes no longer satisfy the constraints.', 'Se moverá {n} tarea, porque su nodo ya no cumple las restricciones.|Se moverán {n} tareas, porque sus nodos ya no cumplen las restricciones.'],
  stay: ['No tasks will move.', 'No se moverá ninguna tarea.'],
  nowhere: ['No node satisfies {what}, so tasks will stay pending.', 'Ningún nodo cumple {what}, así que las tareas quedarán pendientes.'],
  tooLarge: ['No node has enough resources for this reservation, so tasks will stay pending.', 'Ningún nodo tiene recursos suficientes para esta reserva, así que las tareas quedarán pendientes.'],
  stack: ['This service belongs to the stack {stack}. Deploying the stack again will overwrite this change.', 'Este servicio pertenece al stack {stack}. Al desplegarlo de nuevo se sobrescribirá este cambio.'],
  closed: ['Port {port} will no longer be published.', 'El puerto {port} dejará de publicarse.'],
  go: ['Save {name}', 'Guardar {name}'],
});

/** Whether any node could take a task at all. */
function withoutPlace(cluster: Cluster, spec: ServiceSpec): string[] {
  const constraints = constraintsOf(spec);
  const { NanoCPUs = 0, MemoryBytes = 0 } = spec.TaskTemplate.Resources?.Reservations ?? {};
  const nodes = cluster.nodes.value.filter((one) => answers(one) && (one.availability ?? 'active') === 'active');
  const fitting = nodes.filter((one) => constraints.every((constraint) => isMet(constraint, one)));
  if (!fitting.length) return constraints.length ? [say('nowhere', { what: constraints.join(', ') })] : [];
  const isLarge = fitting.every((one) => (one.memory ?? Infinity) < MemoryBytes || (one.cpus ?? Infinity) * 1e9 < NanoCPUs);
  return isLarge ? [say('tooLarge')] : [];
}

const networkName = (cluster: Cluster) => (id: string): string => cluster.networks.value.find((one) => one.id === id)?.name ?? id;

/** Of a new service. */
export function ofSettings(cluster: Cluster, draft: Draft | undefined): { flags: string[]; command: string; warnings: string[]; isWrong: boolean } {
  if (!draft) return { flags: [], command: '', warnings: [], isWrong: false };
  const isWrong = faultsOf(draft).length > 0;
  const spec = written(draft, { Name: '', Mode: {}, TaskTemplate: { ContainerSpec: { Image: '' } } });
  const flags = flagsOf(draft, { isNew: true, networkName: networkName(cluster) }).now.map(flagInWords);
  return { flags, command: lineOf(spec.TaskTemplate.ContainerSpec.Args ?? []), warnings: isWrong ? [] : withoutPlace(cluster, spec), isWrong };
}

function closedPorts(before: ServiceSpec, after: ServiceSpec): string[] {
  const published = (spec: ServiceSpec) => new Set((spec.EndpointSpec?.Ports ?? []).flatMap((port) => port.PublishedPort ?? []));
  return [...published(before)].filter((port) => !published(after).has(port)).map((port) => say('closed', { port: String(port) }));
}

function whatHappens(draft: Draft, before: ServiceSpec, name: string, touched: number, tasks: number): string[] {
  const parts = changedParts(draft);
  if (!parts.length) return [say('same')];
  const after = written(draft, before);
  const replacing = parts.filter((part) => !hasSameTasks(before, written(draft, before, [part])));
  const rest = parts.filter((part) => !replacing.includes(part) && (part !== 'placement' || !touched)); // where tasks may run moves them
  const list = (all: readonly PartName[]) => all.map(partName).join(', ');
  const kept = rest.length ? [say('kept', { parts: list(rest) })] : [];
  if (replacing.length) return [say('replaced', { parts: list(replacing) }), ...kept, ...turns(tasks, name, '', after)];
  return [...kept, touched ? say('moved', { n: touched }) : say('stay')];
}

export function ofEdit(cluster: Cluster, { name, stack, mode }: ServiceRow, { draft }: Question, touched: readonly TaskRow[], tasks: number): Outlook {
  const about = { title: say('title', { name }), go: say('go', { name }) };
  const before = draft?.service?.Spec;
  if (!draft || !before) return { ...about, what: [say('reading')], warnings: [], command: `docker service update ${quoted(name)}`, isReady: false };
  const isWrong = faultsOf(draft).length > 0;
  const { now, later } = flagsOf(draft, { isNew: false, networkName: networkName(cluster) });
  const line = (flags: typeof now) => ['docker service update', ...flags.map(flagInWords), quoted(name)].join(' ');
  const after = isWrong ? before : written(draft, before);
  const isChanged = changedParts(draft).length > 0 && !isWrong;
  const happens = isChanged && isJob(mode) ? [jobAgain()] : whatHappens(draft, before, name, touched.length, tasks);
  const isPlaced = ['placement', 'resources'].some((part) => changedParts(draft).includes(part as PartName));
  return {
    ...about, what: isWrong ? [] : [...happens, ...(isChanged && stack ? [say('stack', { stack })] : [])],
    warnings: [...closedPorts(before, after), ...(isPlaced ? withoutPlace(cluster, after) : [])],
    command: [line(now), ...(later.length ? [line(later)] : [])].join(' && '), isReady: isChanged,
  };
}
