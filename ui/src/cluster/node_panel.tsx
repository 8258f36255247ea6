// The sidebar panel for a node.
import { ActionBar } from '../actions/action_bar';
import { isViewer } from '../api/session';
import { Age } from '../components/age';
import { Command } from '../components/command';
import { Tasks } from '../service/tasks';
import { Stats, useStats } from '../service/stats';
import { hrefOf } from '../state/addresses';
import { isResponding } from '../state/cards';
import { useViewState } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { formatMemory } from '../text/sizes';
import { describeRole, downLabel } from './format';
import { UsageSection } from './host_usage';
import { NodePaths } from './node_paths';

const msg = defineMessages({
  page: ['Usage, disk and events', 'Uso, disco y eventos'],
  address: ['Address', 'Dirección'],
  machine: ['CPU', 'CPU'],
  cores: ['{arch}, {n} core|{arch}, {n} cores', '{arch}, {n} núcleo|{arch}, {n} núcleos'],
  memory: ['Memory', 'Memoria'],
  engine: ['Panal version', 'Versión de Panal'],
  labels: ['Labels', 'Etiquetas'],
  tasks: ['Tasks', 'Tareas'],
  none: ['None.', 'Ninguna.'],
  silent: ['{silent} for {t}', '{silent} desde hace {t}'],
  silentWhat: ['Its tasks are rescheduled on other nodes. Check its power and network connection. It rejoins automatically when it is back.', 'Sus tareas se reasignan a otros nodos. Revisa su alimentación y su conexión de red. Se reincorpora automáticamente cuando vuelve.'],
  ifGone: ['If the node will not come back', 'Si el nodo no va a volver'],
});

export function NodePanel({ node }: { node: NodeRow }) {
  const { cluster } = useViewState();
  const cards = cluster.cardsOn(node.id).value;
  const isUp = isResponding(node);
  const stats = useStats('node', node.id);
  const running = cards.filter((card) => card.shape === 'run').length;
  const facts = [
    [msg('address'), node.address],
    [msg('machine'), node.cpus ? msg('cores', { arch: node.arch, n: node.cpus }) : node.arch],
    [msg('memory'), node.memory && formatMemory(node.memory)],
    [msg('engine'), node.engine],
  ].filter(([, value]) => value);
  const labels = Object.entries(node.labels ?? {});
  return (
    <>
      <div class="detail">
        <h2 tabIndex={-1}><span>{node.name}</span></h2>
        <p class={isUp ? 'muted' : 'bad'}>
          {isUp ? describeRole(node) : <Age since={node.since ?? 0} format={(t) => msg('silent', { silent: downLabel(), t })} />}
        </p>
        {!isViewer && <a class="to-page" href={hrefOf('nodes', node.id)}>{msg('page')}</a>}
        <dl class="stats two">{facts.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
        {isUp && <UsageSection node={node.id} />}
        {!isUp && (
          <section class="reason">
            <p>{msg('silentWhat')}</p>
            {node.message && <p class="muted">{node.message}</p>}
            {!isViewer && <h3>{msg('ifGone')}</h3>}
            {!isViewer && <Command line={`${node.role === 'manager' ? `panal node demote ${shellQuote(node.name)} && ` : ''}panal node rm --force ${shellQuote(node.name)}`} />}
          </section>
        )}
        <section>
          <h3>{msg('tasks')} <span class="muted">{running}</span></h3>
          {cards.length ? <Tasks cards={cards} stats={stats} isNodeView /> : <p class="muted">{msg('none')}</p>}
        </section>
        {isUp && running > 0 && cluster.info.value?.swarm === 'manager' && !isViewer && !cluster.rights.has('overview') && <Stats stats={stats} isPublished={false} />}
        {isUp && <NodePaths node={node} />}
        {labels.length > 0 && (
          <section>
            <h3>{msg('labels')}</h3>
            <ul class="pairs">{labels.map(([key, value]) => <li key={key}><code>{value ? `${key}=${value}` : key}</code></li>)}</ul>
          </section>
        )}
      </div>
      <ActionBar target={node.id} />
    </>
  );
}
