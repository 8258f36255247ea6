// One node beside the cluster.
import { Acts } from '../actions/action_bar';
import { isViewer } from '../api/session';
import { Aged } from '../components/age';
import { Command } from '../components/command';
import { Tasks } from '../service/tasks';
import { Figures, memoryInWords, useFigures } from '../service/stats';
import { answers } from '../state/cards';
import { useDesk } from '../state/view_state';
import type { NodeRow } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { roleWords, silentWord } from './format';

const say = speak({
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
  const { cluster } = useDesk();
  const cards = cluster.cardsOn(node.id).value;
  const isHere = answers(node);
  const figures = useFigures('node', node.id);
  const running = cards.filter((card) => card.shape === 'run').length;
  const facts = [
    [say('address'), node.address],
    [say('machine'), node.cpus ? say('cores', { arch: node.arch, n: node.cpus }) : node.arch],
    [say('memory'), node.memory && memoryInWords(node.memory)],
    [say('engine'), node.engine],
  ].filter(([, value]) => value);
  const labels = Object.entries(node.labels ?? {});
  return (
    <>
      <div class="detail">
        <h2 tabIndex={-1}><span>{node.name}</span></h2>
        <p class={isHere ? 'muted' : 'bad'}>
          {isHere ? roleWords(node) : <Aged since={node.since ?? 0} say={(t) => say('silent', { silent: silentWord(), t })} />}
        </p>
        <dl class="figures two">{facts.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
        {!isHere && (
          <section class="reason">
            <p>{say('silentWhat')}</p>
            {node.message && <p class="muted">{node.message}</p>}
            {!isViewer && <h3>{say('ifGone')}</h3>}
            {!isViewer && <Command line={`${node.role === 'manager' ? `docker node demote ${quoted(node.name)} && ` : ''}docker node rm --force ${quoted(node.name)}`} />}
          </section>
        )}
        <section>
          <h3>{say('tasks')} <span class="muted">{running}</span></h3>
          {cards.length ? <Tasks cards={cards} figures={figures} ofNode /> : <p class="muted">{say('none')}</p>}
        </section>
        {isHere && running > 0 && cluster.about.value?.swarm === 'manager' && <Figures of={figures} isPublished={false} />}
        {labels.length > 0 && (
          <section>
            <h3>{say('labels')}</h3>
            <ul class="pairs">{labels.map(([key, value]) => <li key={key}><code>{value ? `${key}=${value}` : key}</code></li>)}</ul>
          </section>
        )}
      </div>
      <Acts about={node.id} />
    </>
  );
}
