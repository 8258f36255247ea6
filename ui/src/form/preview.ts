// Previews the effects of the settings form before it is saved.
import { satisfiesConstraint } from '../actions/constraints';
import { type Action, type ActionPreview, constraintsOf } from '../actions/action';
import { type ServiceSpec, hasSameTasks } from '../actions/spec';
import { describeJobRerun, describeRollingUpdate } from '../actions/rolling_update';
import { isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { type ServiceRow, type TaskRow, isJob } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { joinShellWords } from './arguments';
import { type Draft, type SectionName, changedSections, validateDraft, flagsOf, applyDraft } from './draft';
import { formatFlag, sectionTitle } from './messages';

const msg = defineMessages({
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

/** Warns if no node could run a task with this spec. */
function placementWarnings(cluster: Cluster, spec: ServiceSpec): string[] {
  const constraints = constraintsOf(spec);
  const { NanoCPUs = 0, MemoryBytes = 0 } = spec.TaskTemplate.Resources?.Reservations ?? {};
  const nodes = cluster.nodes.value.filter((item) => isResponding(item) && (item.availability ?? 'active') === 'active');
  const eligible = nodes.filter((item) => constraints.every((constraint) => satisfiesConstraint(constraint, item)));
  if (!eligible.length) return constraints.length ? [msg('nowhere', { what: constraints.join(', ') })] : [];
  const isTooLarge = eligible.every((item) => (item.memory ?? Infinity) < MemoryBytes || (item.cpus ?? Infinity) * 1e9 < NanoCPUs);
  return isTooLarge ? [msg('tooLarge')] : [];
}

const networkName = (cluster: Cluster) => (id: string): string => cluster.networks.value.find((item) => item.id === id)?.name ?? id;

/** Previews the additional settings of a new service. */
export function previewNewSettings(cluster: Cluster, draft: Draft | undefined): { flags: string[]; command: string; warnings: string[]; isInvalid: boolean } {
  if (!draft) return { flags: [], command: '', warnings: [], isInvalid: false };
  const isInvalid = validateDraft(draft).length > 0;
  const spec = applyDraft(draft, { Name: '', Mode: {}, TaskTemplate: { ContainerSpec: { Image: '' } } });
  const flags = flagsOf(draft, { isNew: true, networkName: networkName(cluster) }).now.map(formatFlag);
  return { flags, command: joinShellWords(spec.TaskTemplate.ContainerSpec.Args ?? []), warnings: isInvalid ? [] : placementWarnings(cluster, spec), isInvalid };
}

function closedPorts(before: ServiceSpec, after: ServiceSpec): string[] {
  const published = (spec: ServiceSpec) => new Set((spec.EndpointSpec?.Ports ?? []).flatMap((port) => port.PublishedPort ?? []));
  return [...published(before)].filter((port) => !published(after).has(port)).map((port) => msg('closed', { port: String(port) }));
}

function describeEffects(draft: Draft, before: ServiceSpec, name: string, affected: number, tasks: number): string[] {
  const sections = changedSections(draft);
  if (!sections.length) return [msg('same')];
  const after = applyDraft(draft, before);
  const replacing = sections.filter((section) => !hasSameTasks(before, applyDraft(draft, before, [section])));
  const rest = sections.filter((section) => !replacing.includes(section) && (section !== 'placement' || !affected)); // A placement that moves tasks is described separately.
  const list = (all: readonly SectionName[]) => all.map(sectionTitle).join(', ');
  const kept = rest.length ? [msg('kept', { parts: list(rest) })] : [];
  if (replacing.length) return [msg('replaced', { parts: list(replacing) }), ...kept, ...describeRollingUpdate(tasks, name, '', after)];
  return [...kept, affected ? msg('moved', { n: affected }) : msg('stay')];
}

export function previewEdit(cluster: Cluster, { name, stack, mode }: ServiceRow, { draft }: Action, affected: readonly TaskRow[], tasks: number): ActionPreview {
  const common = { title: msg('title', { name }), submitLabel: msg('go', { name }) };
  const before = draft?.service?.Spec;
  if (!draft || !before) return { ...common, effects: [msg('reading')], warnings: [], command: `panal service update ${shellQuote(name)}`, isReady: false };
  const isInvalid = validateDraft(draft).length > 0;
  const { now, later } = flagsOf(draft, { isNew: false, networkName: networkName(cluster) });
  const line = (flags: typeof now) => ['panal service update', ...flags.map(formatFlag), shellQuote(name)].join(' ');
  const after = isInvalid ? before : applyDraft(draft, before);
  const isChanged = changedSections(draft).length > 0 && !isInvalid;
  const effects = isChanged && isJob(mode) ? [describeJobRerun()] : describeEffects(draft, before, name, affected.length, tasks);
  const affectsPlacement = ['placement', 'resources'].some((section) => changedSections(draft).includes(section as SectionName));
  return {
    ...common, effects: isInvalid ? [] : [...effects, ...(isChanged && stack ? [msg('stack', { stack })] : [])],
    warnings: [...closedPorts(before, after), ...(affectsPlacement ? placementWarnings(cluster, after) : [])],
    command: [line(now), ...(later.length ? [line(later)] : [])].join(' && '), isReady: isChanged,
  };
}
