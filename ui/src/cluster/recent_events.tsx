// Lists recent events, for the whole cluster or for one service.
import { Age } from '../components/age';
import { Icon } from '../components/icon';
import type { Shape } from '../state/rows';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { type ClusterEvent, type EventKind } from '../state/events';
import { defineMessages } from '../text/messages';
import { failureLong } from './format';

const msg = defineMessages({
  title: ['Recent events', 'Eventos recientes'],
  'node-lost': ['{node} went down', '{node} se cayó'],
  'node-back': ['{node} is ready again', '{node} está listo de nuevo'],
  drained: ['{node} was drained', 'Se drenó {node}'],
  active: ['{node} was activated', 'Se activó {node}'],
  failed: ['{task} failed on {node}: {why}', '{task} falló en {node}: {why}'],
  failedMany: ['{service}: {n} tasks failed, {why}', '{service}: fallaron {n} tareas, {why}'],
  moved: ['{task} moved from {node} to {to}', '{task} se movió de {node} a {to}'],
  movedMany: ['{service}: {n} tasks moved from {node}', '{service}: {n} tareas se movieron desde {node}'],
  started: ['{task} started on {node} with {image}', '{task} se inició en {node} con {image}'],
  startedMany: ['{service}: {n} tasks started with {image}', '{service}: se iniciaron {n} tareas con {image}'],
  created: ['{service} was created', 'Se creó {service}'],
  removed: ['{service} was removed', 'Se borró {service}'],
  scaled: ['{service} was scaled from {before} to {after}', '{service} pasó de {before} a {after} réplicas'],
  updating: ['{service}: update from {before} to {after} started', '{service}: empezó la actualización de {before} a {after}'],
  updated: ['{service} was updated to {after}', '{service} se actualizó a {after}'],
  returned: ['{service} was rolled back to {after}', '{service} se revirtió a {after}'],
  paused: ['{service}: update paused', '{service}: actualización en pausa'],
  changed: ['{service} was changed', 'Se cambió {service}'],
  returnedSame: ['{service} was rolled back to its previous settings', '{service} se revirtió a su configuración anterior'],
  settled: ['{service}: update completed', '{service}: actualización completada'],
});

export const shapeOf: Record<EventKind, Shape> = {
  'node-lost': 'fail', 'node-back': 'run', drained: 'gone', active: 'run', failed: 'fail', moved: 'gone', started: 'run', created: 'run',
  removed: 'gone', scaled: 'run', updating: 'start', updated: 'run', returned: 'run', paused: 'fail', changed: 'run',
};

export function describeEvent(cluster: Cluster, event: ClusterEvent): string {
  const { kind, task, count } = event;
  const values = {
    n: count,
    node: cluster.nodeName(event.node),
    to: cluster.nodeName(event.to),
    service: cluster.service(event.service)?.name ?? '',
    task: task ? cluster.taskName(task) : '',
    image: (task?.image ?? '').replace(/^.*\//, ''),
    why: task ? failureLong(task) : '',
    before: event.before,
    after: event.after,
  };
  const isSameVersion = event.before !== undefined && event.before === event.after;
  if (isSameVersion && kind === 'updating') return msg('changed', values);
  if (isSameVersion && kind === 'updated') return msg('settled', values);
  if (isSameVersion && kind === 'returned') return msg('returnedSame', values);
  if (count === 1) return msg(kind, values);
  if (kind === 'failed') return msg('failedMany', values);
  return msg(kind === 'moved' ? 'movedMany' : 'startedMany', values);
}

function Line({ cluster, event }: { cluster: Cluster; event: ClusterEvent }) {
  const shape = shapeOf[event.kind];
  const text = describeEvent(cluster, event);
  const tone = shape === 'fail' ? 'bad' : event.service ? `tinted h${cluster.hue(event.service)}` : 'muted';
  return (
    <li>
      <Icon of={shape} tone={tone} />
      <span class="cut" title={text}>{text}</span>
      <span class="muted small"><Age since={event.time} /></span>
    </li>
  );
}

export const keyOf = (event: ClusterEvent): string => `${event.kind} ${event.service ?? ''} ${event.node ?? ''} ${event.time}`;

export function EventList({ events, max }: { events: readonly ClusterEvent[]; max: number }) {
  const { cluster } = useViewState();
  return <ol class="events">{events.slice(0, max).map((event, index) => <Line key={index} cluster={cluster} event={event} />)}</ol>; // Keyed by index, so that rows stay in place.
}

export function RecentEvents() {
  const { cluster } = useViewState();
  const events = cluster.events.value;
  if (!events.length) return null;
  return (
    <section class="latest">
      <h2>{msg('title')}</h2>
      <EventList events={events} max={12} />
    </section>
  );
}
