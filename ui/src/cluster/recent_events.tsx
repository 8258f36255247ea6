// What happened lately, under the nodes; of one service, its history.
import { Aged } from '../components/age';
import { Icon } from '../components/icon';
import type { Shape } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import { type Happening, type Kind } from '../state/events';
import { speak } from '../text/messages';
import { failureLong } from './format';

const say = speak({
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
  halted: ['{service}: update paused', '{service}: actualización en pausa'],
  changed: ['{service} was changed', 'Se cambió {service}'],
  settled: ['{service}: update completed', '{service}: actualización completada'],
});

export const shapeOf: Record<Kind, Shape> = {
  'node-lost': 'fail', 'node-back': 'run', drained: 'gone', active: 'run', failed: 'fail', moved: 'gone', started: 'run', created: 'run',
  removed: 'gone', scaled: 'run', updating: 'start', updated: 'run', returned: 'run', halted: 'fail', changed: 'run',
};

export function happeningInWords(cluster: Cluster, one: Happening): string {
  const { kind, task, count } = one;
  const values = {
    n: count,
    node: cluster.nodeName(one.node),
    to: cluster.nodeName(one.to),
    service: cluster.service(one.service)?.name ?? '',
    task: task ? cluster.taskName(task) : '',
    image: (task?.image ?? '').replace(/^.*\//, ''),
    why: task ? failureLong(task) : '',
    before: one.before,
    after: one.after,
  };
  const isSameVersion = one.before !== undefined && one.before === one.after;
  if (isSameVersion && kind === 'updating') return say('changed', values);
  if (isSameVersion && kind === 'updated') return say('settled', values);
  if (count === 1) return say(kind, values);
  if (kind === 'failed') return say('failedMany', values);
  return say(kind === 'moved' ? 'movedMany' : 'startedMany', values);
}

function Line({ cluster, one }: { cluster: Cluster; one: Happening }) {
  const shape = shapeOf[one.kind];
  const text = happeningInWords(cluster, one);
  const tone = shape === 'fail' ? 'bad' : one.service ? `tinted h${cluster.hue(one.service)}` : 'muted';
  return (
    <li>
      <Icon of={shape} tone={tone} />
      <span class="cut" title={text}>{text}</span>
      <span class="muted small"><Aged since={one.time} /></span>
    </li>
  );
}

export const keyOf = (one: Happening): string => `${one.kind} ${one.service ?? ''} ${one.node ?? ''} ${one.time}`;

export function Happenings({ of, most }: { of: readonly Happening[]; most: number }) {
  const { cluster } = useDesk();
  return <ol class="happenings">{of.slice(0, most).map((one, place) => <Line key={place} cluster={cluster} one={one} />)}</ol>; // lines stay, their text changes
}

export function Latest() {
  const { cluster } = useDesk();
  const happenings = cluster.happenings.value;
  if (!happenings.length) return null;
  return (
    <section class="latest">
      <h2>{say('title')}</h2>
      <Happenings of={happenings} most={12} />
    </section>
  );
}
