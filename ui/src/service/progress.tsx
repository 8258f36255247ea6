// The progress of a rolling update, with one mark per slot, or three proportional bars for more than 24 slots. A
// completed update stays visible for a few minutes.
import { isNew, isUpdating } from '../cluster/format';
import { Age } from '../components/age';
import { retentionSeconds } from '../state/cards';
import { now } from '../state/clock';
import { useViewState } from '../state/view_state';
import { shortImage } from '../state/events';
import type { ServiceRow, TaskRow } from '../state/rows';
import { defineMessages } from '../text/messages';
import { desiredTasks } from '../actions/action';

const msg = defineMessages({
  updating: ['Updating from {a} to {b}', 'Actualizando de {a} a {b}'],
  same: ['Updating the settings', 'Actualizando la configuración'],
  returning: ['Rolling back to {b}', 'Revirtiendo a {b}'],
  updated: ['Updated to {b}', 'Actualizado a {b}'],
  sameDone: ['Updated the settings', 'Configuración actualizada'],
  returned: ['Rolled back to {b}', 'Revertido a {b}'],
  returnedSame: ['Rolled back the settings', 'Configuración revertida'],
  returningSame: ['Rolling back the settings', 'Revirtiendo la configuración'],
  done: ['{a} of {b} done, started {t} ago.', '{a} de {b} listas, empezó hace {t}.'],
  doneFailed: ['{a} of {b} done, {n} failed, started {t} ago.', '{a} de {b} listas, {n} fallaron, empezó hace {t}.'],
});

type SlotPhase = 'done' | 'now' | 'before';
const phases: readonly SlotPhase[] = ['done', 'now', 'before'];
const maxMarks = 24;
const titles = {
  update: { image: ['updating', 'updated'], settings: ['same', 'sameDone'] },
  rollback: { image: ['returning', 'returned'], settings: ['returningSame', 'returnedSame'] },
} as const;

function phaseOf(service: ServiceRow, task: TaskRow): SlotPhase {
  if (!isNew(service, task)) return 'before';
  return task.state === 'running' && !task.health ? 'done' : 'now';
}

export function Progress({ service }: { service: ServiceRow }) {
  const { cluster } = useViewState();
  void cluster.cardsVersion.value;
  const { update } = service;
  const ended = update?.state?.endsWith('completed') ? (update.completed ?? 0) : 0;
  if (!update || !(isUpdating(service) || now.peek() - ended < retentionSeconds)) return null;
  if (ended) void now.value; // It disappears without another change.
  const all = desiredTasks(cluster, service.id).map((task) => phaseOf(service, task));
  const counts = phases.map((phase) => [phase, all.filter((item) => item === phase).length] as const);
  const marks = all.length > maxMarks ? counts.filter(([, n]) => n) : counts.flatMap(([phase, n]) => Array.from({ length: n }, () => [phase, 1] as const));
  const values = { a: shortImage(update.image_before), b: shortImage(service.image) };
  const [running, finished] = titles[update.state?.startsWith('rollback') ? 'rollback' : 'update'][values.a === values.b ? 'settings' : 'image'];
  const done = (t: string) => msg(update.failed ? 'doneFailed' : 'done', { a: update.done ?? 0, b: update.total ?? all.length, n: update.failed, t });
  return (
    <section class={`h${cluster.hue(service.id)}`}>
      <h3>{msg(ended ? finished : running, values)}</h3>
      <div class={`turns ${all.length > maxMarks ? 'many' : ''}`} aria-hidden="true">
        {marks.map(([phase, n], i) => <i key={i} class={phase} style={{ flexGrow: n }} />)}
      </div>
      <p class="muted"><Age since={update.started ?? 0} format={done} /></p>
    </section>
  );
}
