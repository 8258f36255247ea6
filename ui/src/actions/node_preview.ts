// Previews of node actions: their effects and the equivalent command.
import { type Pairs, validatePairs, pairFlags } from '../form/pairs';
import { formatFlag } from '../form/messages';
import { isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { NodeRow, TaskRow } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { satisfiesConstraint } from './constraints';
import { type LoadedSpecs, type Action, type ActionPreview, constraintsOf, unblockedByLabels, tasksOn, desiredTasks } from './action';
import { awaitedDataOf, localVolumesOf } from './local_volumes';

const msg = defineMessages({
  drain: ['Drain {name}', 'Drenar {name}'],
  drainNone: ['The node has no running tasks and will not receive new ones.', 'El nodo no tiene tareas en ejecución y no recibirá nuevas.'],
  drainNoMoves: ['No task will move. {name} stays in the cluster but receives no new tasks.', 'No se moverá ninguna tarea. {name} sigue en el clúster, pero no recibe tareas nuevas.'],
  drainWhat: ['{n} task will move to another node. {name} stays in the cluster but receives no new tasks.|{n} tasks will move to other nodes. {name} stays in the cluster but receives no new tasks.', '{n} tarea se moverá a otro nodo. {name} sigue en el clúster, pero no recibe tareas nuevas.|{n} tareas se moverán a otros nodos. {name} sigue en el clúster, pero no recibe tareas nuevas.'],
  drainGlobal: ['{service} is a global service, so its task on this node will stop.', '{service} es un servicio global, así que su tarea en este nodo se detendrá.'],
  drainOnly: ['{service} runs only on this node and will be unavailable until it has moved.', '{service} solo se ejecuta en este nodo y no estará disponible hasta que se haya movido.'],
  drainStuck: ['{service} will become unavailable: no other node satisfies {what}.', '{service} dejará de estar disponible: ningún otro nodo cumple {what}.'],
  dataStays: ['The data of {service} in the local volume {volume} stays on {name}. A task on another node does not get it.', 'Los datos de {service} en el volumen local {volume} se quedan en {name}. Una tarea en otro nodo no los recibe.'],
  dataWaits: ['{service} will stop and wait for {name}, which has its data in {data}. It moves only if that is a socket or on a network file system, or if the label panal.volume-affinity allows it.', '{service} se detendrá y esperará a {name}, que tiene sus datos en {data}. Solo se mueve si eso es un socket o está en un sistema de archivos de red, o si la etiqueta panal.volume-affinity lo permite.'],
  adopt: ['To move the data too, first convert it to a cluster volume, which restarts its services, and wait for a replica:', 'Para mover también los datos, conviértelos antes en un volumen del clúster, lo que reinicia sus servicios, y espera a que haya una réplica:'],
  unchecked: ['Their volumes have not been checked yet.', 'Todavía no se han comprobado sus volúmenes.'],
  doDrain: ['Drain', 'Drenar'],
  activate: ['Activate {name}', 'Activar {name}'],
  activateWhat: ['New tasks can be scheduled on this node. Running tasks are not moved to it.', 'Se podrán asignar tareas nuevas a este nodo. Las que ya están en ejecución no se mueven.'],
  doActivate: ['Activate', 'Activar'],
  forget: ['Remove {name}', 'Quitar {name}'],
  forgetWhat: ['The node will be removed from the swarm. To use it later, join it again.', 'El nodo se quitará del swarm. Para usarlo más adelante, tendrás que unirlo de nuevo.'],
  doForget: ['Remove node', 'Quitar el nodo'],

  pause: ['Pause {name}', 'Pausar {name}'],
  pauseWhat: ['{n} task keeps running on this node. New and replacement tasks will start on other nodes.|{n} tasks keep running on this node. New and replacement tasks will start on other nodes.', '{n} tarea sigue ejecutándose en este nodo. Las nuevas y las de reemplazo se iniciarán en otros nodos.|{n} tareas siguen ejecutándose en este nodo. Las nuevas y las de reemplazo se iniciarán en otros nodos.'],
  doPause: ['Pause', 'Pausar'],

  promote: ['Promote {name} to manager', 'Promover {name} a manager'],
  promoteWhat: ['The node will help manage the swarm and count toward the quorum. Its tasks keep running.', 'El nodo ayudará a administrar el swarm y contará para el quórum. Sus tareas siguen en ejecución.'],
  doPromote: ['Promote', 'Promover'],
  demote: ['Demote {name} to worker', 'Degradar {name} a worker'],
  demoteWhat: ['The node will stop managing the swarm. Its tasks keep running.', 'El nodo dejará de administrar el swarm. Sus tareas siguen en ejecución.'],
  demoteLeader: ['This node is the leader, so another manager will take over.', 'Este nodo es el líder, así que otro manager tomará su lugar.'],
  demoteMine: ['The web UI is connected to this node and will then show only its tasks.', 'La interfaz está conectada a este nodo y después solo mostrará sus tareas.'],
  demoteFew: ['Too few other managers are reachable: without this one, the swarm would lose its quorum.', 'Hay muy pocos managers accesibles: sin este, el swarm perdería el quórum.'],
  doDemote: ['Demote', 'Degradar'],
  quorum: ['The swarm will have {m} managers and need {q} for a quorum, so it tolerates {n} failure.|The swarm will have {m} managers and need {q} for a quorum, so it tolerates {n} failures.', 'El swarm tendrá {m} managers y necesitará {q} para el quórum, así que tolera {n} fallo.|El swarm tendrá {m} managers y necesitará {q} para el quórum, así que tolera {n} fallos.'],
  quorumAll: ['The swarm will have {m} managers and lose its quorum if any of them fails.', 'El swarm tendrá {m} managers y perderá el quórum si falla cualquiera de ellos.'],
  quorumOne: ['The swarm will have one manager and cannot be managed while it is down.', 'El swarm tendrá un solo manager y no se podrá administrar mientras esté caído.'],
  even: ['An even number of managers adds no fault tolerance.', 'Un número par de managers no aumenta la tolerancia a fallos.'],

  labels: ['Labels of {name}', 'Etiquetas de {name}'],
  labelsSame: ['No changes yet.', 'Todavía no hay cambios.'],
  labelsNone: ['No tasks will move.', 'No se moverá ninguna tarea.'],
  labelsMove: ['{n} task will move, because its placement constraints will no longer match this node.|{n} tasks will move, because their placement constraints will no longer match this node.', 'Se moverá {n} tarea, porque este nodo dejará de cumplir sus restricciones de ubicación.|Se moverán {n} tareas, porque este nodo dejará de cumplir sus restricciones de ubicación.'],
  labelsPlace: ['{service} has a pending task that may then start on this node.', '{service} tiene una tarea pendiente que podría iniciarse en este nodo.'],
  doLabels: ['Save labels', 'Guardar etiquetas'],
});

function awaitedData(cluster: Cluster, id: string, loaded: LoadedSpecs | undefined): string[] {
  const service = cluster.service(id);
  return service?.mode === 'replicated' && service.wanted === 1 ? awaitedDataOf(loaded?.specs?.get(id), loaded?.clusterVolumes) : [];
}

const countMoving = (cluster: Cluster, affected: readonly TaskRow[], loaded: LoadedSpecs | undefined): number =>
  affected.filter(({ service }) => cluster.service(service)?.mode !== 'global' && !awaitedData(cluster, service, loaded).length).length;

/** Warns about the services that become unavailable and the data that stays behind when the affected tasks leave the node. */
function moveWarnings(cluster: Cluster, node: NodeRow, affected: readonly TaskRow[], loaded: LoadedSpecs | undefined): Pick<ActionPreview, 'warnings' | 'advice'> {
  const others = cluster.nodes.value.filter((item) => item.id !== node.id && isResponding(item) && (item.availability ?? 'active') === 'active');
  const commands = new Set<string>();
  const warnings = [...new Set(affected.map((task) => task.service))].flatMap((id) => {
    const service = cluster.service(id);
    if (!service) return [];
    if (service.mode === 'global') return [msg('drainGlobal', { service: service.name })];
    const spec = loaded?.specs?.get(id);
    const volumes = localVolumesOf(spec, loaded?.clusterVolumes);
    // A cluster volume is mounted on one node at a time, and the command cannot take a template.
    for (const volume of volumes) if (service.wanted === 1 && !volume.includes('{{')) commands.add(`panal volume adopt --node ${shellQuote(node.name)} ${shellQuote(volume)}`);
    const awaited = awaitedData(cluster, id, loaded);
    if (awaited.length) return [msg('dataWaits', { service: service.name, name: node.name, data: awaited.join(', ') })];
    const left = volumes.map((volume) => msg('dataStays', { service: service.name, volume, name: node.name }));
    if (desiredTasks(cluster, id).some((task) => task.node !== node.id && task.state === 'running')) return left;
    const constraints = constraintsOf(spec);
    const isStuck = !others.some((item) => constraints.every((constraint) => satisfiesConstraint(constraint, item)));
    if (isStuck) return [msg('drainStuck', { service: service.name, what: constraints.join(', ') }), ...left];
    return left.length || !spec ? left : [msg('drainOnly', { service: service.name })];
  });
  return { warnings, ...(commands.size > 0 && { advice: { text: msg('adopt'), commands: [...commands] } }) };
}

/** Describes the fault tolerance of a swarm with this many managers. */
function describeQuorum(managers: number): string {
  const needed = Math.floor(managers / 2) + 1;
  if (managers <= 1) return msg('quorumOne');
  return msg(managers === needed ? 'quorumAll' : 'quorum', { m: managers, q: needed, n: managers - needed });
}

function previewRoleChange(cluster: Cluster, node: NodeRow, isPromotion: boolean): ActionPreview {
  const { name } = node;
  const managers = cluster.nodes.value.filter((item) => item.role === 'manager');
  const count = managers.length + (isPromotion ? 1 : -1);
  const effects = [msg(isPromotion ? 'promoteWhat' : 'demoteWhat'), describeQuorum(count), ...(count > 2 && count % 2 === 0 ? [msg('even')] : [])];
  if (isPromotion) return { title: msg('promote', { name }), effects, warnings: [], command: `panal node promote ${shellQuote(name)}`, submitLabel: msg('doPromote'), isReady: true };
  const others = managers.filter((item) => item.id !== node.id && isResponding(item)).length;
  const warnings = [
    ...(others < Math.floor(count / 2) + 1 ? [msg('demoteFew')] : []),
    ...(cluster.info.value?.me === node.id ? [msg('demoteMine')] : []),
  ];
  return {
    title: msg('demote', { name }), effects: [...effects, ...(node.leader ? [msg('demoteLeader')] : [])], warnings,
    command: `panal node demote ${shellQuote(name)}`, submitLabel: msg('doDemote'), isReady: true,
  };
}

const noLabels: Pairs = { text: '', multiline: [] };

function previewLabels(cluster: Cluster, node: NodeRow, action: Action, affected: readonly TaskRow[]): ActionPreview {
  const { name } = node;
  const { labels = noLabels, labelsBefore = noLabels, loaded } = action;
  const isInvalid = validatePairs(labels, 'labels').length > 0;
  const flags = pairFlags(labels, labelsBefore, 'label', false).map(formatFlag);
  const n = affected.filter(({ service }) => !awaitedData(cluster, service, loaded).length).length;
  const moves = n ? msg('labelsMove', { n }) : msg('labelsNone');
  const unblocked = unblockedByLabels(cluster, action).map((service) => msg('labelsPlace', { service: cluster.service(service)?.name }));
  return {
    title: msg('labels', { name }), effects: isInvalid ? [] : flags.length ? [moves, ...unblocked] : [msg('labelsSame')],
    ...moveWarnings(cluster, node, affected, loaded),
    command: ['panal node update', ...flags, shellQuote(name)].join(' '), submitLabel: msg('doLabels'), isReady: flags.length > 0 && !isInvalid,
  };
}

export function previewNodeAction(cluster: Cluster, node: NodeRow, action: Action, affected: readonly TaskRow[]): ActionPreview {
  const { name } = node;
  const update = 'panal node update --availability';
  switch (action.kind) {
    case 'drain': {
      const moving = countMoving(cluster, affected, action.loaded);
      const effects = moving ? [msg('drainWhat', { n: moving, name }), ...(action.loaded ? [] : [msg('unchecked')])] : [affected.length ? msg('drainNoMoves', { name }) : msg('drainNone')];
      return {
        title: msg('drain', { name }), effects, ...moveWarnings(cluster, node, affected, action.loaded),
        command: `${update} drain ${shellQuote(name)}`, submitLabel: msg('doDrain'), isReady: true,
      };
    }
    case 'pause': {
      const n = tasksOn(cluster, node.id).length;
      return { title: msg('pause', { name }), effects: [n ? msg('pauseWhat', { n }) : msg('drainNone')], warnings: [], command: `${update} pause ${shellQuote(name)}`, submitLabel: msg('doPause'), isReady: true };
    }
    case 'activate':
      return { title: msg('activate', { name }), effects: [msg('activateWhat')], warnings: [], command: `${update} active ${shellQuote(name)}`, submitLabel: msg('doActivate'), isReady: true };
    case 'promote': case 'demote':
      return previewRoleChange(cluster, node, action.kind === 'promote');
    case 'labels':
      return previewLabels(cluster, node, action, affected);
    default:
      return { title: msg('forget', { name }), effects: [msg('forgetWhat')], warnings: [], command: `panal node rm --force ${shellQuote(name)}`, submitLabel: msg('doForget'), isReady: true, isDestructive: true };
  }
}
