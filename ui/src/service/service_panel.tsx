// One service beside the cluster: what it does, why not, and what one may do with it.
import { Acts } from '../actions/action_bar';
import { Happenings } from '../cluster/recent_events';
import { PortLink, isLink } from '../cluster/ports';
import { isViewer } from '../api/session';
import { Icon } from '../components/icon';
import { useDesk } from '../state/view_state';
import { type PortRow, type ServiceRow, isJob } from '../state/rows';
import { speak } from '../text/messages';
import { Figures, useFigures } from './stats';
import { LogPreview } from './log';
import { Progress } from './progress';
import { Reasons } from './reasons';
import { Settings } from './settings';
import { Tasks } from './tasks';

const say = speak({
  tasks: ['Tasks', 'Tareas'],
  of: ['{a} of {b}', '{a} de {b}'],
  completed: ['{a} of {b} completed', '{a} de {b} completadas'],
  everywhere: ['on every node', 'en cada nodo'],
  log: ['Logs', 'Logs'],
  openLog: ['Open and search the logs', 'Abrir los logs y buscar'],
  networks: ['Networks', 'Redes'],
  asks: ['Policies (set by labels)', 'Políticas (según sus etiquetas)'],
  history: ['History', 'Historial'],
  stack: ['Stack {name}', 'Stack {name}'],
});

const keyOf = ({ published, target, protocol = 'tcp' }: PortRow): string => `${published ?? target}/${protocol}`;

function Networks({ service }: { service: ServiceRow }) {
  const { cluster } = useDesk();
  const all = cluster.networks.value;
  const mine = (service.networks ?? []).map((id) => all.find((network) => network.id === id) ?? { id, name: id, subnet: '' });
  if (!mine.length) return null;
  return (
    <section>
      <h3>{say('networks')}</h3>
      <ul class="pairs">{mine.map(({ id, name, subnet }) => <li key={id}><a class="cut" href={`#/network/${encodeURIComponent(id)}`}>{name}</a><span class="muted">{subnet}</span></li>)}</ul>
    </section>
  );
}

function Asks({ service }: { service: ServiceRow }) {
  const asks = Object.entries(service.asks ?? {});
  if (!asks.length) return null;
  return (
    <section>
      <h3>{say('asks')}</h3>
      <ul class="pairs">{asks.map(([name, value]) => <li key={name}><span>{name}</span><code>{value}</code></li>)}</ul>
    </section>
  );
}

export function ServicePanel({ service }: { service: ServiceRow }) {
  const desk = useDesk();
  const { cluster } = desk;
  void cluster.beat.value;
  const figures = useFigures('service', service.id);
  const { running = 0, wanted = 0, completed = 0, total = 0, ports = [] } = service;
  const count = isJob(service.mode) ? say('completed', { a: completed, b: total }) : say('of', { a: running, b: wanted });
  const cards = [...cluster.allCards()].filter((card) => card.task.service === service.id)
    .sort((a, b) => (a.task.slot ?? 0) - (b.task.slot ?? 0) || (a.task.created ?? 0) - (b.task.created ?? 0));
  const history = cluster.happenings.value.filter((one) => one.service === service.id);
  const isLogOpen = desk.dock.value?.kind === 'log' && desk.dock.value.service === service.id;
  return (
    <>
      <div class="detail">
        <h2 tabIndex={-1} class={`h${cluster.hue(service.id)}`}><Icon of="run" tone="tinted" /><span>{service.name}</span></h2>
        <div class="meta">
          <code>{service.image}</code>
          {ports.map((port) => (isLink(port) ? <PortLink key={keyOf(port)} service={service} port={port} isWhole /> : <span key={keyOf(port)}>{keyOf(port)}</span>))}
          {service.stack && <span>{say('stack', { name: service.stack })}</span>}
        </div>
        <Progress service={service} />
        <Reasons service={service} />
        <section>
          <h3>{say('tasks')} <span class="muted">{service.mode === 'global' ? say('everywhere') : count}</span></h3>
          <Tasks cards={cards} figures={figures} />
        </section>
        {service.mode !== 'container' && running + wanted > 0 && <Figures of={figures} isPublished={ports.length > 0} />}
        {!isLogOpen && !isViewer && (
          <section>
            <h3>{say('log')}</h3>
            <LogPreview service={service.id} />
            <button type="button" class="quiet inset" data-key="open-log" onClick={() => { desk.dock.value = { kind: 'log', service: service.id }; }}>
              {say('openLog')}
            </button>
          </section>
        )}
        <Networks service={service} />
        <Asks service={service} />
        {service.mode !== 'container' && !isViewer && <Settings service={service} />}
        {history.length > 0 && <section><h3>{say('history')}</h3><Happenings of={history} most={15} /></section>}
      </div>
      <Acts about={service.id} />
    </>
  );
}
