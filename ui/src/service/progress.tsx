// How far an update is, as the managers record it: one mark a slot, and from 25 slots on three lengths. What is done stays
// in sight for a while.
import { isNew, isUpdating } from '../cluster/format';
import { Aged } from '../components/age';
import { shownFor } from '../state/cards';
import { now } from '../state/clock';
import { useDesk } from '../state/view_state';
import { tagOf } from '../state/events';
import type { ServiceRow, TaskRow } from '../state/rows';
import { speak } from '../text/messages';
import { wantedTasks } from '../actions/action';

const say = speak({
  updating: ['Updating from {a} to {b}', 'Actualizando de {a} a {b}'],
  same: ['Updating the settings', 'Actualizando la configuración'],
  returning: ['Rolling back to {b}', 'Revirtiendo a {b}'],
  done: ['{a} of {b} done, started {t} ago.', '{a} de {b} listas, empezó hace {t}.'],
  doneFailed: ['{a} of {b} done, {n} failed, started {t} ago.', '{a} de {b} listas, {n} fallaron, empezó hace {t}.'],
});

type Turn = 'done' | 'now' | 'before';
const turns: readonly Turn[] = ['done', 'now', 'before'];
const mostMarks = 24;

function turnOf(service: ServiceRow, task: TaskRow): Turn {
  if (!isNew(service, task)) return 'before';
  return task.state === 'running' && !task.health ? 'done' : 'now';
}

export function Progress({ service }: { service: ServiceRow }) {
  const { cluster } = useDesk();
  void cluster.beat.value;
  const { update } = service;
  const ended = update?.state?.endsWith('completed') ? (update.completed ?? 0) : 0;
  if (!update || !(isUpdating(service) || now.peek() - ended < shownFor)) return null;
  const all = wantedTasks(cluster, service.id).map((task) => turnOf(service, task));
  const counts = turns.map((turn) => [turn, all.filter((one) => one === turn).length] as const);
  const marks = all.length > mostMarks ? counts.filter(([, n]) => n) : counts.flatMap(([turn, n]) => Array.from({ length: n }, () => [turn, 1] as const));
  const values = { a: tagOf(update.image_before), b: tagOf(service.image) };
  const title = update.state?.startsWith('rollback') ? 'returning' : values.a === values.b ? 'same' : 'updating';
  const done = (t: string) => say(update.failed ? 'doneFailed' : 'done', { a: update.done ?? 0, b: update.total ?? all.length, n: update.failed, t });
  return (
    <section class={`h${cluster.hue(service.id)}`}>
      <h3>{say(title, values)}</h3>
      <div class={`turns ${all.length > mostMarks ? 'many' : ''}`} aria-hidden="true">
        {marks.map(([turn, n], i) => <i key={i} class={turn} style={{ flexGrow: n }} />)}
      </div>
      <p class="muted"><Aged since={update.started ?? 0} say={done} /></p>
    </section>
  );
}
