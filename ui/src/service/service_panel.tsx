// The sidebar panel for a service: its tasks, problems, logs, settings and actions.
import { ActionBar } from '../actions/action_bar';
import { EventList } from '../cluster/recent_events';
import { PortLink, isLink } from '../cluster/ports';
import { isViewer } from '../api/session';
import { Icon } from '../components/icon';
import { ServiceRoutes } from '../resources/routes';
import { serviceHref } from '../state/addresses';
import { useViewState } from '../state/view_state';
import { type PortRow, type ServiceRow, isJob } from '../state/rows';
import { defineMessages } from '../text/messages';
import { Stats, useStats } from './stats';
import { LogPreview } from './log';
import { Progress } from './progress';
import { Reasons } from './reasons';
import { Settings } from './settings';
import { Tasks } from './tasks';
import { VerdictLine } from './verdict_line';

const msg = defineMessages({
  page: ['Details, usage and events', 'Detalles, uso y eventos'],
  tasks: ['Tasks', 'Tareas'],
  of: ['{a} of {b}', '{a} de {b}'],
  completed: ['{a} of {b} completed', '{a} de {b} completadas'],
  everywhere: ['on every node', 'en cada nodo'],
  log: ['Logs', 'Logs'],
  openLog: ['Open and search the logs', 'Abrir los logs y buscar'],
  networks: ['Networks', 'Redes'],
  asks: ['Policies (set by labels)', 'Políticas (según sus etiquetas)'],
  history: ['History', 'Historial'],
  project: ['Compose project {name}', 'Proyecto Compose {name}'],
  stack: ['Stack {name}', 'Stack {name}'],
});

const keyOf = ({ published, target, protocol = 'tcp' }: PortRow): string => `${published ?? target}/${protocol}`;

function Networks({ service }: { service: ServiceRow }) {
  const { cluster } = useViewState();
  const all = cluster.networks.value;
  const attached = (service.networks ?? []).map((id) => all.find((network) => network.id === id) ?? { id, name: id, subnet: '' });
  if (!attached.length) return null;
  return (
    <section>
      <h3>{msg('networks')}</h3>
      <ul class="pairs">{attached.map(({ id, name, subnet }) => <li key={id}><a class="cut" href={`#/network/${encodeURIComponent(id)}`}>{name}</a><span class="muted">{subnet}</span></li>)}</ul>
    </section>
  );
}

function Policies({ service }: { service: ServiceRow }) {
  const policies = Object.entries(service.asks ?? {});
  if (!policies.length) return null;
  return (
    <section>
      <h3>{msg('asks')}</h3>
      <ul class="pairs">{policies.map(([name, value]) => <li key={name}><span>{name}</span><code>{value}</code></li>)}</ul>
    </section>
  );
}

export function ServicePanel({ service }: { service: ServiceRow }) {
  const view = useViewState();
  const { cluster } = view;
  const stats = useStats('service', service.id);
  const { running = 0, wanted = 0, completed = 0, total = 0, ports = [] } = service;
  const count = isJob(service.mode) ? msg('completed', { a: completed, b: total }) : msg('of', { a: running, b: wanted });
  const cards = cluster.cardsOf(service.id);
  const history = cluster.events.value.filter((item) => item.service === service.id);
  const isLogOpen = view.dock.value?.kind === 'log' && view.dock.value.service === service.id;
  return (
    <>
      <div class="detail">
        <h2 tabIndex={-1} class={`h${cluster.hue(service.id)}`}><Icon of="run" tone="tinted" /><span>{service.name}</span></h2>
        <div class="meta">
          <code>{service.image}</code>
          {ports.map((port) => (isLink(port) ? <PortLink key={keyOf(port)} service={service} port={port} showHost /> : <span key={keyOf(port)}>{keyOf(port)}</span>))}
          {service.stack && <span>{msg(service.mode === 'container' ? 'project' : 'stack', { name: service.stack })}</span>}
          {service.project && <span>{msg('project', { name: service.project })}</span>}
        </div>
        {!isViewer && <a class="to-page" href={serviceHref(cluster, service.id)}>{msg('page')}</a>}
        <VerdictLine service={service} />
        <Progress service={service} />
        <Reasons service={service} />
        <section>
          <h3>{msg('tasks')} <span class="muted">{service.mode === 'global' ? msg('everywhere') : count}</span></h3>
          <Tasks cards={cards} stats={stats} />
        </section>
        {service.mode !== 'container' && running + wanted > 0 && <Stats stats={stats} isPublished={ports.length > 0} />}
        {!isLogOpen && cluster.rights.has(service.mode === 'container' ? 'admin' : 'logs') && (
          <section>
            <h3>{msg('log')}</h3>
            <LogPreview service={service.id} />
            <button type="button" class="quiet inset" data-key="open-log" onClick={() => { view.dock.value = { kind: 'log', service: service.id }; }}>
              {msg('openLog')}
            </button>
          </section>
        )}
        <ServiceRoutes serviceId={service.id} />
        <Networks service={service} />
        <Policies service={service} />
        {service.mode !== 'container' && !isViewer && <Settings service={service} />}
        {history.length > 0 && <section><h3>{msg('history')}</h3><EventList events={history} max={15} /></section>}
      </div>
      <ActionBar target={service.id} />
    </>
  );
}
