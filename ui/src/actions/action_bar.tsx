// The action buttons for a service, a container or a node. Each opens a confirmation dialog.
import { pairsOfMap } from '../form/pairs';
import { useViewState } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { defineMessages } from '../text/messages';
import { type Action, type ActionKind, replicasOf } from './action';

const msg = defineMessages({
  create: ['New', 'Nuevo'],
  edit: ['Edit', 'Editar'],
  scale: ['Scale', 'Escalar'],
  update: ['Update', 'Actualizar'],
  rollback: ['Roll back', 'Revertir'],
  restart: ['Restart', 'Reiniciar'],
  remove: ['Remove', 'Borrar'],
  start: ['Start', 'Iniciar'],
  stop: ['Stop', 'Detener'],
  again: ['Restart', 'Reiniciar'],
  discard: ['Remove', 'Borrar'],
  drain: ['Drain', 'Drenar'],
  pause: ['Pause', 'Pausar'],
  activate: ['Activate', 'Activar'],
  promote: ['Promote', 'Promover'],
  demote: ['Demote', 'Degradar'],
  labels: ['Labels', 'Etiquetas'],
  forget: ['Remove', 'Quitar'],
  noPrevious: ['The service has no previous version', 'El servicio no tiene una versión anterior'],
  global: ['A global service runs one task on every node', 'Un servicio global ejecuta una tarea en cada nodo'],
  lastManager: ['This node is the only manager', 'Este nodo es el único manager'],
  stillManager: ['Demote this manager before you remove it', 'Degrada este manager antes de quitarlo'],
});

interface ActionButton {
  kind: ActionKind;
  /** If set, the button is disabled and shows this text as its tooltip. */
  disabledReason?: string;
  initial?: Partial<Action>;
}

function nodeActions(node: NodeRow, all: readonly NodeRow[]): ActionButton[] {
  const isManager = node.role === 'manager';
  const isLast = isManager && all.filter((item) => item.role === 'manager').length === 1;
  const role: ActionButton = isManager ? { kind: 'demote', ...(isLast && { disabledReason: msg('lastManager') }) } : { kind: 'promote' };
  if (node.state === 'down') return [{ kind: 'forget', ...(isManager && { disabledReason: msg('stillManager') }) }, ...(isManager ? [role] : [])];
  const labels = pairsOfMap(node.labels);
  const availabilityActions = { active: ['drain', 'pause'], pause: ['activate', 'drain'], drain: ['activate'] } as const;
  return [...availabilityActions[node.availability ?? 'active'].map((kind) => ({ kind })), role, { kind: 'labels', initial: { labels, labelsBefore: labels } }];
}

/** These actions appear in a second row, without borders. */
const secondaryActions: readonly ActionKind[] = ['edit', 'restart', 'remove', 'promote', 'demote', 'labels'];

export function ActionBar({ target }: { target: string }) {
  const view = useViewState();
  void view.cluster.services.value;
  void view.cluster.nodes.value;
  const service = view.cluster.service(target);
  const node = view.cluster.node(target);
  let actions: ActionButton[] = [];
  if (service && service.mode !== 'container') {
    actions = [
      { kind: 'scale', initial: { replicas: replicasOf(service) }, ...(service.mode.startsWith('global') && { disabledReason: msg('global') }) },
      { kind: 'update', initial: { image: service.image ?? '' } },
      { kind: 'rollback', ...(!service.previous && { disabledReason: msg('noPrevious') }) },
      { kind: 'edit' },
      { kind: 'restart' },
      { kind: 'remove' },
    ];
  }
  // A worker offers no actions on tasks, because the managers would replace a stopped one.
  const isStandalone = service?.mode === 'container' && (service.id.includes('/') || view.cluster.task(service.id) !== undefined);
  if (isStandalone) actions = [...(service?.running ? [{ kind: 'stop' } as const, { kind: 'again' } as const] : [{ kind: 'start' } as const]), ...(view.cluster.isRemote(service) ? [] : [{ kind: 'discard' } as const])];
  if (node && view.cluster.info.value?.swarm === 'manager') actions = nodeActions(node, view.cluster.nodes.value);
  if (!actions.length || !view.cluster.rights.has(node || isStandalone ? 'admin' : 'deploy')) return null;
  const button = ({ kind, disabledReason: obstacle, initial }: ActionButton) => (
    <button
      key={kind} type="button" class={secondaryActions.includes(kind) ? 'quiet' : 'button'} data-key={`do-${kind}`} disabled={obstacle !== undefined} title={obstacle}
      onClick={() => { view.action.value = { kind, target, ...initial }; }}
    >
      {msg(kind)}
    </button>
  );
  return (
    <div class="action-bar">
      <div>{actions.filter(({ kind }) => !secondaryActions.includes(kind)).map(button)}</div>
      <div>{actions.filter(({ kind }) => secondaryActions.includes(kind)).map(button)}</div>
    </div>
  );
}
