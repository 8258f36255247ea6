// The tasks of a service or node as rows; one that runs gives a terminal.
import { useState } from 'preact/hooks';
import { cardInWords, noteOf } from '../cluster/format';
import { isViewer } from '../api/session';
import { Aged } from '../components/age';
import { Icon } from '../components/icon';
import type { Card } from '../state/cards';
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import { type TaskFigures, cpuInWords, memoryInWords } from './stats';
import { speakerOf } from './log';

const say = speak({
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

const mostShown = 40;

interface RowProps {
  card: Card;
  figures?: TaskFigures;
  /** Rows of a node name the task, those of a service its node. */
  ofNode: boolean;
}

function Row({ card, figures, ofNode }: RowProps) {
  const desk = useDesk();
  const { cluster } = desk;
  const [isOpen, setOpen] = useState(false);
  const { task, shape } = card;
  const name = cluster.taskName(task);
  const note = noteOf(cluster, card);
  const words = cardInWords(cluster, card);
  const canEnter = !isViewer && (shape === 'run' || (shape === 'start' && task.state === 'running'));
  return (
    <li class={`h${cluster.hue(task.service)}`}>
      <button type="button" class={`task ${ofNode ? 'of-node' : ''}`} aria-expanded={isOpen} title={words} data-key={`task-${task.id}`} onClick={() => setOpen(!isOpen)}>
        <Icon of={shape} tone={shape === 'fail' ? 'bad' : 'tinted'} />
        {!ofNode && <span class="muted">{task.slot ?? ''}</span>}
        <span class="cut">{ofNode ? name : cluster.nodeName(task.node) || '\u2013'}</span>
        <span class={`cut ${shape === 'fail' ? 'bad' : 'muted'}`}>{note.tone === 'from' ? '← ' : shape === 'gone' ? '→ ' : ''}{note.text}</span>
        <span class="muted small">{task.since ? <Aged since={task.since} /> : null}</span>
      </button>
      {isOpen && (
        <div class="about">
          <dl>
            <dt>{say('uses')}</dt><dd>{figures ? `${cpuInWords(figures.cpu)}, ${memoryInWords(figures.memory)}` : '\u2013'}</dd>
            {task.image && task.image !== cluster.service(task.service)?.image && <><dt>{say('image')}</dt><dd><code>{task.image}</code></dd></>}
            {task.container && <><dt>{say('container')}</dt><dd><code>{task.container.slice(0, 12)}</code></dd></>}
          </dl>
          {(task.error || shape === 'fail') && <p class="bad">{words}</p>}
          <div class="buttons">
            {canEnter && (
              <button type="button" class="button" aria-label={say('terminalIn', { task: name })} onClick={() => { desk.dock.value = { kind: 'terminal', task: task.id }; }}>
                {say('terminal')}
              </button>
            )}
            {!isViewer && cluster.service(task.service)?.mode !== 'container' && task.container && (
              <button
                type="button" class="button" aria-label={say('logOf', { task: name })}
                onClick={() => { desk.dock.value = { kind: 'log', service: task.service, search: `${speakerOf(cluster, task.id)} ` }; }}
              >
                {say('log')}
              </button>
            )}
            {ofNode && <button type="button" class="button" onClick={() => desk.open({ kind: 'service', id: task.service })}>{say('service')}</button>}
          </div>
        </div>
      )}
    </li>
  );
}

/** Of a service each slot has a row, and one that moves keeps it: its new task says where it came from. */
function rowsOf(cards: readonly Card[]): [key: string, card: Card][] {
  const bySlot = new Map<string, Card[]>();
  for (const card of cards) {
    const slot = String(card.task.slot ?? card.task.node);
    bySlot.set(slot, [...(bySlot.get(slot) ?? []), card]);
  }
  return [...bySlot].flatMap(([slot, all]) => {
    const staying = all.filter((card) => card.shape !== 'gone');
    return (staying.length ? staying : all).map((card, place): [string, Card] => [`${slot} ${place}`, card]);
  });
}

export function Tasks({ cards, figures = {}, ofNode = false }: { cards: readonly Card[]; figures?: Readonly<Record<string, TaskFigures>>; ofNode?: boolean }) {
  const rows = ofNode ? cards.map((card) => [card.task.id, card] as const) : rowsOf(cards);
  return (
    <ul class="tasks">
      {rows.slice(0, mostShown).map(([key, card]) => <Row key={key} card={card} figures={figures[card.task.id]} ofNode={ofNode} />)}
      {rows.length > mostShown && <li class="muted">{say('rest', { n: rows.length - mostShown })}</li>}
    </ul>
  );
}
