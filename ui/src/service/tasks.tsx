// The task list of a service or node. A row expands to show details and to open logs or a terminal.
import { useState } from 'preact/hooks';
import { describeCard, noteOf } from '../cluster/format';
import { Age } from '../components/age';
import { Icon } from '../components/icon';
import type { Card } from '../state/cards';
import { isContainer } from '../state/rows';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { formatCpu, formatMemory } from '../text/sizes';
import type { TaskStats } from './stats';
import { logSourceName } from './log';

const msg = defineMessages({
  terminal: ['Terminal', 'Terminal'],
  log: ['Logs', 'Logs'],
  logOf: ['Logs of {task}', 'Logs de {task}'],
  terminalIn: ['Terminal in {task}', 'Terminal en {task}'],
  service: ['View service', 'Ver el servicio'],
  rest: ['and {n} more', 'y {n} más'],
  container: ['Container', 'Contenedor'],
  image: ['Image', 'Imagen'],
  uses: ['Usage', 'Uso'],
});

const maxShown = 40;

interface RowProps {
  card: Card;
  stats?: TaskStats;
  /** In a node's list, rows show the task's name instead of its node. */
  isNodeView: boolean;
}

function Row({ card, stats, isNodeView }: RowProps) {
  const view = useViewState();
  const { cluster } = view;
  const [isOpen, setOpen] = useState(false);
  const { task, shape } = card;
  const name = cluster.taskName(task);
  const note = noteOf(cluster, card);
  const label = describeCard(cluster, card);
  const canExec = cluster.rights.has(isContainer(task) ? 'admin' : 'deploy') && (shape === 'run' || (shape === 'start' && task.state === 'running'));
  return (
    <li class={`h${cluster.hue(task.service)}`}>
      <button type="button" class={`task ${isNodeView ? 'of-node' : ''}`} aria-expanded={isOpen} title={label} data-key={`task-${task.id}`} onClick={() => setOpen(!isOpen)}>
        <Icon of={shape} tone={shape === 'fail' ? 'bad' : 'tinted'} />
        {!isNodeView && <span class="muted">{task.slot ?? ''}</span>}
        <span class="cut">{isNodeView ? name : cluster.nodeName(task.node) || '\u2013'}</span>
        <span class={`cut ${shape === 'fail' ? 'bad' : 'muted'}`}>{note.tone === 'from' ? '← ' : shape === 'gone' ? '→ ' : ''}{note.text}</span>
        <span class="muted small">{task.since ? <Age since={task.since} /> : null}</span>
      </button>
      {task.warning && shape !== 'gone' && <p class="bad small">{task.warning}</p>}
      {isOpen && (
        <div class="about">
          <dl>
            <dt>{msg('uses')}</dt><dd>{stats ? `${formatCpu(stats.cpu)}, ${formatMemory(stats.memory)}` : '\u2013'}</dd>
            {task.image && task.image !== cluster.service(task.service)?.image && <><dt>{msg('image')}</dt><dd><code>{task.image}</code></dd></>}
            {task.container && <><dt>{msg('container')}</dt><dd><code>{task.container.slice(0, 12)}</code></dd></>}
          </dl>
          {(task.error || shape === 'fail') && <p class="bad">{label}</p>}
          <div class="buttons">
            {canExec && (
              <button type="button" class="button" aria-label={msg('terminalIn', { task: name })} onClick={() => { view.dock.value = { kind: 'terminal', task: task.id }; }}>
                {msg('terminal')}
              </button>
            )}
            {cluster.rights.has('logs') && cluster.service(task.service)?.mode !== 'container' && task.container && (
              <button
                type="button" class="button" aria-label={msg('logOf', { task: name })}
                onClick={() => { view.dock.value = { kind: 'log', service: task.service, search: `${logSourceName(cluster, task.id)} ` }; }}
              >
                {msg('log')}
              </button>
            )}
            {isNodeView && <button type="button" class="button" onClick={() => view.open({ kind: 'service', id: task.service })}>{msg('service')}</button>}
          </div>
        </div>
      )}
    </li>
  );
}

/** Keys a service's rows by slot, so that a rescheduled task takes over the row of its predecessor. */
function rowsOf(cards: readonly Card[]): [key: string, card: Card][] {
  const bySlot = new Map<string, Card[]>();
  for (const card of cards) {
    const slot = String(card.task.slot ?? card.task.node);
    bySlot.set(slot, [...(bySlot.get(slot) ?? []), card]);
  }
  return [...bySlot].flatMap(([slot, all]) => {
    const staying = all.filter((card) => card.shape !== 'gone');
    return (staying.length ? staying : all).map((card, index): [string, Card] => [`${slot} ${index}`, card]);
  });
}

export function Tasks({ cards, stats = {}, isNodeView = false }: { cards: readonly Card[]; stats?: Readonly<Record<string, TaskStats>>; isNodeView?: boolean }) {
  const rows = isNodeView ? cards.map((card) => [card.task.id, card] as const) : rowsOf(cards);
  return (
    <ul class="tasks">
      {rows.slice(0, maxShown).map(([key, card]) => <Row key={key} card={card} stats={stats[card.task.id]} isNodeView={isNodeView} />)}
      {rows.length > maxShown && <li class="muted">{msg('rest', { n: rows.length - maxShown })}</li>}
    </ul>
  );
}
