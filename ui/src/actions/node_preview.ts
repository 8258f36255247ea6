// What one does with a node, in words, before it happens; and the command that does the same.
import { type Pairs, pairFaults, pairFlags } from '../form/pairs';
import { flagInWords } from '../form/messages';
import { answers } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { NodeRow, TaskRow } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { isMet } from './constraints';
import { type Known, type Question, constraintsOf, placedByLabels, tasksOn, wantedTasks } from './action';
import type { Outlook } from './preview';

const say = speak({
  drain: ['Drain {name}', 'Drenar {name}'],
  drainNone: ['The node has no running tasks and will not receive new ones.', 'El nodo no tiene tareas en ejecución y no recibirá nuevas.'],
  drainWhat: ['{n} task will move to another node. {name} stays in the cluster but receives no new tasks.|{n} tasks will move to other nodes. {name} stays in the cluster but receives no new tasks.', '{n} tarea se moverá a otro nodo. {name} sigue en el clúster, pero no recibe tareas nuevas.|{n} tareas se moverán a otros nodos. {name} sigue en el clúster, pero no recibe tareas nuevas.'],
  drainGlobal: ['{service} is a global service, so its task on this node will stop.', '{service} es un servicio global, así que su tarea en este nodo se detendrá.'],
  drainOnly: ['{service} runs only on this node and will be unavailable until it has moved.', '{service} solo se ejecuta en este nodo y no estará disponible hasta que se haya movido.'],
  drainStuck: ['{service} will become unavailable: no other node satisfies {what}.', '{service} dejará de estar disponible: ningún otro nodo cumple {what}.'],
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

/** What the tasks that leave a node leave without anybody to answer. */
function gaps(cluster: Cluster, node: string, touched: readonly TaskRow[], known: Known | undefined): string[] {
  const others = cluster.nodes.value.filter((one) => one.id !== node && answers(one) && (one.availability ?? 'active') === 'active');
  return [...new Set(touched.map((task) => task.service))].flatMap((id) => {
    const service = cluster.service(id);
    if (!service) return [];
    if (service.mode === 'global') return [say('drainGlobal', { service: service.name })];
    const elsewhere = wantedTasks(cluster, id).some((task) => task.node !== node && task.state === 'running');
    if (elsewhere) return [];
    const constraints = constraintsOf(known?.specs?.get(id));
    const isStuck = !others.some((one) => constraints.every((constraint) => isMet(constraint, one)));
    return [say(isStuck ? 'drainStuck' : 'drainOnly', { service: service.name, what: constraints.join(', ') })];
  });
}

/** What so many managers can bear. */
function quorum(managers: number): string {
  const needed = Math.floor(managers / 2) + 1;
  if (managers <= 1) return say('quorumOne');
  return say(managers === needed ? 'quorumAll' : 'quorum', { m: managers, q: needed, n: managers - needed });
}

function ofRole(cluster: Cluster, node: NodeRow, isPromotion: boolean): Outlook {
  const { name } = node;
  const managers = cluster.nodes.value.filter((one) => one.role === 'manager');
  const count = managers.length + (isPromotion ? 1 : -1);
  const what = [say(isPromotion ? 'promoteWhat' : 'demoteWhat'), quorum(count), ...(count > 2 && count % 2 === 0 ? [say('even')] : [])];
  if (isPromotion) return { title: say('promote', { name }), what, warnings: [], command: `docker node promote ${quoted(name)}`, go: say('doPromote'), isReady: true };
  const others = managers.filter((one) => one.id !== node.id && answers(one)).length;
  const warnings = [
    ...(others < Math.floor(count / 2) + 1 ? [say('demoteFew')] : []),
    ...(cluster.about.value?.me === node.id ? [say('demoteMine')] : []),
  ];
  return {
    title: say('demote', { name }), what: [...what, ...(node.leader ? [say('demoteLeader')] : [])], warnings,
    command: `docker node demote ${quoted(name)}`, go: say('doDemote'), isReady: true,
  };
}

const noLabels: Pairs = { text: '', aside: [] };

function ofLabels(cluster: Cluster, { name, id }: NodeRow, question: Question, touched: readonly TaskRow[]): Outlook {
  const { labels = noLabels, labelsBefore = noLabels, known } = question;
  const isWrong = pairFaults(labels, 'labels').length > 0;
  const flags = pairFlags(labels, labelsBefore, 'label', false).map(flagInWords);
  const moves = touched.length ? say('labelsMove', { n: touched.length }) : say('labelsNone');
  const places = placedByLabels(cluster, question).map((service) => say('labelsPlace', { service: cluster.service(service)?.name }));
  return {
    title: say('labels', { name }), what: isWrong ? [] : flags.length ? [moves, ...places] : [say('labelsSame')],
    warnings: gaps(cluster, id, touched, known),
    command: ['docker node update', ...flags, quoted(name)].join(' '), go: say('doLabels'), isReady: flags.length > 0 && !isWrong,
  };
}

export function aboutNode(cluster: Cluster, node: NodeRow, question: Question, touched: readonly TaskRow[]): Outlook {
  const { name } = node;
  const update = 'docker node update --availability';
  switch (question.kind) {
    case 'drain': {
      const moving = touched.filter((task) => cluster.service(task.service)?.mode !== 'global').length;
      return {
        title: say('drain', { name }), what: [moving ? say('drainWhat', { n: moving, name }) : say('drainNone')], warnings: gaps(cluster, node.id, touched, question.known),
        command: `${update} drain ${quoted(name)}`, go: say('doDrain'), isReady: true,
      };
    }
    case 'pause': {
      const n = tasksOn(cluster, node.id).length;
      return { title: say('pause', { name }), what: [n ? say('pauseWhat', { n }) : say('drainNone')], warnings: [], command: `${update} pause ${quoted(name)}`, go: say('doPause'), isReady: true };
    }
    case 'activate':
      return { title: say('activate', { name }), what: [say('activateWhat')], warnings: [], command: `${update} active ${quoted(name)}`, go: say('doActivate'), isReady: true };
    case 'promote': case 'demote':
      return ofRole(cluster, node, question.kind === 'promote');
    case 'labels':
      return ofLabels(cluster, node, question, touched);
    default:
      return { title: say('forget', { name }), what: [say('forgetWhat')], warnings: [], command: `docker node rm --force ${quoted(name)}`, go: say('doForget'), isReady: true, isGrave: true };
  }
}
