// The nodes as columns with their tasks as cards; many nodes as small combs.
import { useEffect, useRef } from 'preact/hooks';
import { isViewer } from '../api/session';
import { narrow } from '../theme/media';
import { Aged } from '../components/age';
import { type Cell, Comb } from '../components/honeycomb';
import { Icon } from '../components/icon';
import { type Card, answers } from '../state/cards';
import { type Desk, useDesk } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { number, speak } from '../text/messages';
import { watchMoves } from './card_animation';
import { walk } from './arrow_navigation';
import { bytesInWords, cardInWords, noteOf, roleWord, roleWords, silentWord } from './format';

const say = speak({
  title: ['Nodes', 'Nodos'],
  join: ['Add a node', 'Agregar un nodo'],
  noPlace: ['Pending', 'Pendientes'],
  cards: ['Cards', 'Tarjetas'],
  cells: ['Compact', 'Compacta'],
  form: ['Node layout', 'Vista de los nodos'],
  tasks: ['{n} task|{n} tasks', '{n} tarea|{n} tareas'],
});

/** From here on cards would need more than one screen. */
const mostAsCards = 12;
/** In px: a single node is no wider than its cards need. */
const widestColumn = 360;
const perRow = 6;
const perRowNarrow = 14;

function CardButton({ card, isAlone = false }: { card: Card; isAlone?: boolean }) {
  const desk = useDesk();
  const { cluster } = desk;
  const { task, shape } = card;
  const note = noteOf(cluster, card);
  const words = cardInWords(cluster, card);
  const classes = ['card', `is-${shape}`, `h${cluster.hue(task.service)}`];
  if (!desk.isLit(card)) classes.push('unlit');
  if (desk.touched.value.has(task.id)) classes.push('touched');
  const name = cluster.shortNames.value.get(task.service) ?? '';
  return (
    <button
      type="button" class={classes.join(' ')} data-key={`card-${task.id}`} data-slot={`${task.service}/${task.slot ?? ''}`}
      data-left={card.left} tabIndex={isAlone ? 0 : -1} title={words} aria-label={words}
      onClick={(event) => desk.open({ kind: 'service', id: task.service }, event)}
    >
      <Icon of={shape} />
      <span class="name"><span class="cut">{name}</span>{task.slot ? <span>.{task.slot}</span> : null}</span>
      {note.text && <span class={`note ${note.tone}`}>{note.tone === 'from' ? <>← <span>{note.text}</span></> : note.text}</span>}
    </button>
  );
}

function toneOf(desk: Desk, card: Card): string {
  if (desk.touched.value.has(card.task.id)) return 'mark';
  if (card.shape === 'fail') return 'bad';
  return card.shape === 'gone' || !desk.isLit(card) ? 'faint' : `h${desk.cluster.hue(card.task.service)}`;
}

/** `isBrief`: in a word, and for most nodes none. */
function Under({ node, isBrief = false }: { node: NodeRow; isBrief?: boolean }) {
  if (isBrief) {
    if (!answers(node)) return <span class="bad"><Aged since={node.since ?? 0} /></span>;
    return <span class="muted">{roleWord(node)}</span>;
  }
  if (!answers(node)) {
    return <span class="bad cut">{silentWord()}{node.since ? <>, <Aged since={node.since} /></> : null}</span>;
  }
  return <span class="muted cut">{roleWords(node)}</span>;
}

function Memory({ node }: { node: NodeRow }) {
  if (!node.memory || !answers(node)) return null;
  const [value, unit] = bytesInWords(node.memory);
  return <span class="muted">{number(value, value < 10 ? 1 : 0)} {unit}</span>;
}

function Column({ node }: { node: NodeRow }) {
  const desk = useDesk();
  const cards = desk.cluster.cardsOn(node.id).value;
  return (
    <>
      <button type="button" class="head" data-key={`node-${node.id}`} onClick={(event) => desk.open({ kind: 'node', id: node.id }, event)}>
        <b class="cut" title={node.name}>{node.name}</b>
        <span class="under small"><Under node={node} /><Memory node={node} /></span>
      </button>
      <ul>{cards.map((card) => <li key={card.task.id}><CardButton card={card} /></li>)}</ul>
    </>
  );
}

function Tile({ node }: { node: NodeRow }) {
  const desk = useDesk();
  const cards = desk.cluster.cardsOn(node.id).value;
  const cells: Cell[] = cards.map((card) => ({
    key: card.task.id, shape: card.shape, tone: toneOf(desk, card), label: () => cardInWords(desk.cluster, card),
  }));
  const running = cards.filter((card) => card.shape === 'run').length;
  const words = `${node.name}, ${answers(node) ? roleWords(node) : silentWord()}, ${say('tasks', { n: running })}`;
  return (
    <button type="button" class="tile" data-key={`node-${node.id}`} aria-label={words} onClick={(event) => desk.open({ kind: 'node', id: node.id }, event)}>
      <span class="head"><b class="cut">{node.name}</b><span class="small"><Under node={node} isBrief={!narrow.value} /></span></span>
      <Comb cells={cells} perRow={narrow.value ? perRowNarrow : perRow} />
    </button>
  );
}

function NodeBox({ node, asCells }: { node: NodeRow; asCells: boolean }) {
  const pick = useDesk().picked.value;
  const classes = ['node'];
  if (!answers(node)) classes.push('silent');
  if (pick?.kind === 'node' && pick.id === node.id) classes.push('picked');
  return <div class={classes.join(' ')}>{asCells ? <Tile node={node} /> : <Column node={node} />}</div>;
}

function Homeless() {
  const waiting = useDesk().cluster.cardsOn('').value;
  const shown = waiting.slice(0, 4);
  if (!waiting.length) return null;
  return (
    <div class="homeless">
      <span class="muted small">{say('noPlace')}</span>
      {shown.map((card) => <CardButton key={card.task.id} card={card} isAlone />)}
      {waiting.length > shown.length && <span class="muted small">+{waiting.length - shown.length}</span>}
    </div>
  );
}

export function Columns() {
  const desk = useDesk();
  const nodes = desk.cluster.nodes.value;
  const place = useRef<HTMLDivElement>(null);
  const asCells = (desk.form.value ?? (nodes.length > mostAsCards || narrow.value ? 'cells' : 'cards')) === 'cells';
  useEffect(() => {
    if (asCells || !place.current) return undefined;
    return watchMoves(desk.cluster, place.current);
  }, [asCells, desk]);
  const choose = (form: 'cards' | 'cells') => (
    <button type="button" aria-pressed={(form === 'cells') === asCells} onClick={() => { desk.form.value = form; }}>{say(form)}</button>
  );
  return (
    <section class={`columns ${desk.isFiltered.value ? 'is-filtered' : ''}`} aria-label={say('title')}>
      <div class="tools">
        <h2>{say('title')} <span class="muted">{nodes.length}</span></h2>
        {desk.cluster.about.value?.swarm === 'manager' && !isViewer && (
          <button type="button" class="quiet" data-key="join" onClick={(event) => desk.open({ kind: 'join' }, event)}>{say('join')}</button>
        )}
        <Homeless />
        <div class="choice" role="group" aria-label={say('form')}>{choose('cards')}{choose('cells')}</div>
      </div>
      <div class={`nodes ${asCells ? 'as-cells' : ''}`} ref={place} style={{ maxWidth: asCells ? '' : `${nodes.length * widestColumn}px` }} onKeyDown={walk}>
        {nodes.map((node) => <NodeBox key={node.id} node={node} asCells={asCells} />)}
      </div>
    </section>
  );
}
