// The buttons at the foot of the rail: what one may do with what is open. Each asks first.
import { isViewer } from '../api/session';
import { pairsOfMap } from '../form/pairs';
import { useDesk } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { speak } from '../text/messages';
import { type Question, type QuestionKind, replicasOf } from './action';

const say = speak({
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

interface Act {
  kind: QuestionKind;
  /** Why it cannot be done now. */
  obstacle?: string;
  more?: Partial<Question>;
}

function actsOnNode(node: NodeRow, all: readonly NodeRow[]): Act[] {
  const isManager = node.role === 'manager';
  const isLast = isManager && all.filter((one) => one.role === 'manager').length === 1;
  const role: Act = isManager ? { kind: 'demote', ...(isLast && { obstacle: say('lastManager') }) } : { kind: 'promote' };
  if (node.state === 'down') return [{ kind: 'forget', ...(isManager && { obstacle: say('stillManager') }) }, ...(isManager ? [role] : [])];
  const labels = pairsOfMap(node.labels);
  const places = { active: ['drain', 'pause'], pause: ['activate', 'drain'], drain: ['activate'] } as const;
  return [...places[node.availability ?? 'active'].map((kind) => ({ kind })), role, { kind: 'labels', more: { labels, labelsBefore: labels } }];
}

/** These stand below the others, without an edge. */
const quiet: readonly QuestionKind[] = ['edit', 'restart', 'remove', 'promote', 'demote', 'labels'];

export function Acts({ about }: { about: string }) {
  const desk = useDesk();
  void desk.cluster.services.value;
  void desk.cluster.nodes.value;
  const service = desk.cluster.service(about);
  const node = desk.cluster.node(about);
  let acts: Act[] = [];
  if (service && service.mode !== 'container') {
    acts = [
      { kind: 'scale', more: { replicas: replicasOf(service) }, ...(service.mode.startsWith('global') && { obstacle: say('global') }) },
      { kind: 'update', more: { image: service.image ?? '' } },
      { kind: 'rollback', ...(!service.previous && { obstacle: say('noPrevious') }) },
      { kind: 'edit' },
      { kind: 'restart' },
      { kind: 'remove' },
    ];
  }
  // A task on a worker belongs to its managers: they would start another one in its place.
  const isOurs = service?.mode === 'container' && (service.id.includes('/') || desk.cluster.task(service.id) !== undefined);
  if (isOurs) acts = [...(service?.running ? [{ kind: 'stop' } as const, { kind: 'again' } as const] : [{ kind: 'start' } as const]), { kind: 'discard' }];
  if (node && desk.cluster.about.value?.swarm === 'manager') acts = actsOnNode(node, desk.cluster.nodes.value);
  if (!acts.length || isViewer) return null;
  const button = ({ kind, obstacle, more }: Act) => (
    <button
      key={kind} type="button" class={quiet.includes(kind) ? 'quiet' : 'button'} data-key={`do-${kind}`} disabled={obstacle !== undefined} title={obstacle}
      onClick={() => { desk.question.value = { kind, about, ...more }; }}
    >
      {say(kind)}
    </button>
  );
  return (
    <div class="acts">
      <div>{acts.filter(({ kind }) => !quiet.includes(kind)).map(button)}</div>
      <div>{acts.filter(({ kind }) => quiet.includes(kind)).map(button)}</div>
    </div>
  );
}
