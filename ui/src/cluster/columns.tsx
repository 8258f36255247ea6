// Shows nodes as columns of task cards, or as compact honeycombs when there are many.
import { useEffect, useRef } from 'preact/hooks';
import { narrow } from '../theme/media';
import { Age } from '../components/age';
import { type Cell, Honeycomb } from '../components/honeycomb';
import { Icon } from '../components/icon';
import { FilterField } from '../components/page';
import { type Card, isResponding } from '../state/cards';
import { type ViewState, useViewState } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { defineMessages } from '../text/messages';
import { formatMemory } from '../text/sizes';
import { animateCardMoves } from './card_animation';
import { UsageLine } from './host_usage';
import { navigateWithArrows } from './arrow_navigation';
import { describeCard, noteOf, roleBadge, describeRole, downLabel } from './format';

const msg = defineMessages({
  title: ['Nodes', 'Nodos'],
  join: ['Add a node', 'Agregar un nodo'],
  noPlace: ['Pending', 'Pendientes'],
  cards: ['Cards', 'Tarjetas'],
  cells: ['Compact', 'Compacta'],
  form: ['Node layout', 'Vista de los nodos'],
  tasks: ['{n} task|{n} tasks', '{n} tarea|{n} tareas'],
});

/** With more nodes, the cards would not fit on one screen. */
const maxNodesAsCards = 12;
/** In pixels. It keeps a single node from filling the whole width. */
const maxColumnWidth = 360;
const perRow = 6;
const perRowNarrow = 14;

function CardButton({ card, isStandalone = false }: { card: Card; isStandalone?: boolean }) {
  const view = useViewState();
  const { cluster } = view;
  const { task, shape } = card;
  const note = noteOf(cluster, card);
  const label = describeCard(cluster, card);
  const classes = ['card', `is-${shape}`, `h${cluster.hue(task.service)}`];
  if (!view.isHighlighted(card)) classes.push('dimmed');
  if (view.affected.value.has(task.id)) classes.push('affected');
  const service = cluster.service(task.service);
  const isCompose = service?.mode === 'container' && service.stack;
  const name = isCompose ? cluster.taskName(task) : cluster.shortNames.value.get(task.service) ?? service?.name ?? '';
  return (
    <button
      type="button" class={classes.join(' ')} data-key={`card-${task.id}`} data-slot={`${task.service}/${task.slot ?? ''}`}
      data-left={card.left} tabIndex={isStandalone ? 0 : -1} title={label} aria-label={label}
      onClick={(event) => view.open({ kind: 'service', id: task.service }, event)}
    >
      <Icon of={shape} />
      <span class="name"><span class="cut">{name}</span>{task.slot && !isCompose ? <span>.{task.slot}</span> : null}</span>
      {note.text && <span class={`note ${note.tone}`}>{note.tone === 'from' ? <>← <span>{note.text}</span></> : note.text}</span>}
    </button>
  );
}

function toneOf(view: ViewState, card: Card): string {
  if (view.affected.value.has(card.task.id)) return 'mark';
  if (card.shape === 'fail') return 'bad';
  return card.shape === 'gone' || !view.isHighlighted(card) ? 'faint' : `h${view.cluster.hue(card.task.service)}`;
}

/** `isBrief` shortens the status to one word, which is empty for ordinary workers. */
function NodeStatus({ node, isBrief = false }: { node: NodeRow; isBrief?: boolean }) {
  if (isBrief) {
    if (!isResponding(node)) return <span class="bad"><Age since={node.since ?? 0} /></span>;
    return <span class="muted">{roleBadge(node)}</span>;
  }
  if (!isResponding(node)) {
    return <span class="bad cut">{downLabel()}{node.since ? <>, <Age since={node.since} /></> : null}</span>;
  }
  return <span class="muted cut">{describeRole(node)}</span>;
}

function Memory({ node }: { node: NodeRow }) {
  if (!node.memory || !isResponding(node)) return null;
  return <span class="muted">{formatMemory(node.memory)}</span>;
}

function Column({ node }: { node: NodeRow }) {
  const view = useViewState();
  const cards = view.cluster.cardsOn(node.id).value;
  return (
    <>
      <button type="button" class="head" data-key={`node-${node.id}`} onClick={(event) => view.open({ kind: 'node', id: node.id }, event)}>
        <b class="cut" title={node.name}>{node.name}</b>
        <span class="under small"><NodeStatus node={node} /><Memory node={node} /></span>
        <UsageLine node={node.id} />
      </button>
      <ul>{cards.map((card) => <li key={card.task.id}><CardButton card={card} /></li>)}</ul>
    </>
  );
}

function Tile({ node }: { node: NodeRow }) {
  const view = useViewState();
  const cards = view.cluster.cardsOn(node.id).value;
  const cells: Cell[] = cards.map((card) => ({
    key: card.task.id, shape: card.shape, tone: toneOf(view, card), label: () => describeCard(view.cluster, card),
  }));
  const running = cards.filter((card) => card.shape === 'run').length;
  const label = `${node.name}, ${isResponding(node) ? describeRole(node) : downLabel()}, ${msg('tasks', { n: running })}`;
  return (
    <button type="button" class="tile" data-key={`node-${node.id}`} aria-label={label} onClick={(event) => view.open({ kind: 'node', id: node.id }, event)}>
      <span class="head"><b class="cut">{node.name}</b><span class="small"><NodeStatus node={node} isBrief={!narrow.value} /></span></span>
      <Honeycomb cells={cells} perRow={narrow.value ? perRowNarrow : perRow} />
      {narrow.value && <UsageLine node={node.id} />}
    </button>
  );
}

function NodeBox({ node, asCells }: { node: NodeRow; asCells: boolean }) {
  const selection = useViewState().selected.value;
  const classes = ['node'];
  if (!isResponding(node)) classes.push('silent');
  if (selection?.kind === 'node' && selection.id === node.id) classes.push('selected');
  return <div class={classes.join(' ')}>{asCells ? <Tile node={node} /> : <Column node={node} />}</div>;
}

function PendingTasks() {
  const waiting = useViewState().cluster.cardsOn('').value;
  const shown = waiting.slice(0, 4);
  if (!waiting.length) return null;
  return (
    <div class="pending-tasks">
      <span class="muted small">{msg('noPlace')}</span>
      {shown.map((card) => <CardButton key={card.task.id} card={card} isStandalone />)}
      {waiting.length > shown.length && <span class="muted small">+{waiting.length - shown.length}</span>}
    </div>
  );
}

export function Columns() {
  const view = useViewState();
  const nodes = view.cluster.nodes.value;
  const container = useRef<HTMLDivElement>(null);
  const asCells = (view.layout.value ?? (nodes.length > maxNodesAsCards || narrow.value ? 'cells' : 'cards')) === 'cells';
  useEffect(() => {
    if (asCells || !container.current) return undefined;
    return animateCardMoves(view.cluster, container.current);
  }, [asCells, view]);
  const choose = (layout: 'cards' | 'cells') => (
    <button type="button" aria-pressed={(layout === 'cells') === asCells} onClick={() => { view.layout.value = layout; }}>{msg(layout)}</button>
  );
  return (
    <section class={`columns ${view.isFiltered.value ? 'is-filtered' : ''}`} aria-label={msg('title')}>
      <div class="tools">
        <h2>{msg('title')} <span class="muted">{nodes.length}</span></h2>
        {view.cluster.info.value?.swarm !== 'worker' && view.cluster.rights.has('admin') && (
          <button type="button" class="quiet" data-key="join" onClick={(event) => view.open({ kind: 'join' }, event)}>{msg('join')}</button>
        )}
        <PendingTasks />
        <FilterField />
        <div class="choice" role="group" aria-label={msg('form')}>{choose('cards')}{choose('cells')}</div>
      </div>
      <div class={`nodes ${asCells ? 'as-cells' : ''}`} ref={container} style={{ maxWidth: asCells ? '' : `${nodes.length * maxColumnWidth}px` }} onKeyDown={navigateWithArrows}>
        {nodes.map((node) => <NodeBox key={node.id} node={node} asCells={asCells} />)}
      </div>
    </section>
  );
}
