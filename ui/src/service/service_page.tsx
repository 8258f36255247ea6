// The page of a swarm service.
import { useState } from 'preact/hooks';
import { ActionBar } from '../actions/action_bar';
import { ActionDrawer } from '../actions/action_dialog';
import { describeCardState } from '../cluster/format';
import { ForwardedPortsProvider, PortLink, isLink } from '../cluster/ports';
import { StateBadge } from '../cluster/state_badge';
import { Ago } from '../components/age';
import { Select } from '../components/fields';
import { Icon } from '../components/icon';
import { NotFound, Page, Tabs, tabsOf } from '../components/page';
import { type Row, Table } from '../components/table';
import { Timeline } from '../history/timeline';
import { UsagePlots } from '../history/usage';
import { ServiceRoutes } from '../resources/routes';
import { containerHref, hrefOf } from '../state/addresses';
import type { ServiceRow } from '../state/rows';
import { needsAttention } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { formatCpu, formatMemory } from '../text/sizes';
import { Log } from './log';
import { Progress } from './progress';
import { Reasons } from './reasons';
import { SettingsFacts } from './settings';
import { Shell } from './shell';
import { useStats } from './stats';

const msg = defineMessages({
  projects: ['Projects', 'Proyectos'],
  overview: ['Overview', 'Resumen'],
  logs: ['Logs', 'Logs'],
  terminal: ['Terminal', 'Terminal'],
  usage: ['Usage', 'Uso'],
  events: ['Events', 'Eventos'],
  tasks: ['Tasks', 'Tareas'],
  task: ['Task', 'Tarea'],
  state: ['State', 'Estado'],
  node: ['Node', 'Nodo'],
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  since: ['Since', 'Desde'],
  terminalIn: ['Terminal in {name}', 'Terminal en {name}'],
  notRunning: ['A terminal needs a running task.', 'Una terminal necesita una tarea en ejecución.'],
});

const states = { run: 'working', start: 'starting', prep: 'starting', wait: 'waiting', fail: 'failing', gone: 'stopped', done: 'stopped', lost: 'unknown' } as const;

function TaskTable({ service }: { service: ServiceRow }) {
  const { cluster } = useViewState();
  const stats = useStats('service', service.id);
  const rows = cluster.cardsOf(service.id).map((card): Row => {
    const { task, shape } = card;
    const name = cluster.taskName(task);
    const usage = stats[task.id];
    return {
      key: task.id,
      text: name,
      cells: [
        task.container && task.node && cluster.rights.has('overview') ? <a class="name" href={containerHref(task.node, task.container)}>{name}</a> : name,
        <><span class={`state is-${states[shape]}`}><Icon of={shape} />{describeCardState(cluster, card)}</span>{task.warning && <div class="bad small">{task.warning}</div>}</>,
        task.node && cluster.nodeName(task.node), usage && formatCpu(usage.cpu), usage && formatMemory(usage.memory), task.since && <Ago since={task.since} />,
      ],
    };
  });
  return <Table title={msg('tasks')} headings={[msg('task'), msg('state'), msg('node'), msg('cpu'), msg('memory'), msg('since')]} rows={rows} isCompact />;
}

function TaskShell({ service }: { service: ServiceRow }) {
  const { cluster } = useViewState();
  const tasks = cluster.cardsOf(service.id).map(({ task }) => task).filter(({ state, wanted, container }) => state === 'running' && wanted === 'running' && container);
  const [chosen, choose] = useState('');
  const task = tasks.find(({ id }) => id === chosen) ?? tasks[0];
  if (!task) return <p class="muted">{msg('notRunning')}</p>;
  const options = tasks.map((item) => [item.id, `${cluster.taskName(item)}, ${cluster.nodeName(item.node)}`] as const);
  return (
    <>
      {tasks.length > 1 && <Select label={msg('task')} value={task.id} options={options} change={choose} />}
      <Shell container={task.container ?? ''} label={msg('terminalIn', { name: cluster.taskName(task) })} />
    </>
  );
}

export function ServicePage({ id, tab }: { id: string; tab: string }) {
  const { cluster } = useViewState();
  const service = cluster.services.value.find((item) => item.mode !== 'container' && (item.id === id || item.name === id));
  if (!service) return <NotFound />;
  const { name, stack, image, ports = [] } = service;
  const verdict = cluster.status.verdicts.value.get(service.id);
  const overview = () => <><Progress service={service} /><Reasons service={service} /><TaskTable service={service} /><ServiceRoutes serviceId={service.id} /><SettingsFacts service={service} /></>;
  const tabs = tabsOf(
    { key: 'overview', label: msg('overview'), show: overview },
    cluster.rights.has('logs') && { key: 'logs', label: msg('logs'), show: () => <Log name={name} sources={[{ service: service.id }]} scope={{ name }} /> },
    cluster.rights.has('deploy') && { key: 'terminal', label: msg('terminal'), show: () => <TaskShell service={service} /> },
    { key: 'usage', label: msg('usage'), show: () => <UsagePlots scope={{ name }} /> },
    { key: 'events', label: msg('events'), show: () => <Timeline scope={{ name }} /> },
  );
  const summary = (
    <ForwardedPortsProvider>
      <code>{image}</code>
      {ports.map((port, i) => (isLink(port) ? <PortLink key={i} service={service} port={port} showHost /> : <span key={i}>{port.published ?? port.target}/{port.protocol ?? 'tcp'}</span>))}
      {verdict?.Message && <span class={needsAttention(verdict.State) ? 'bad' : ''}>{verdict.Message}</span>}
    </ForwardedPortsProvider>
  );
  return (
    <Page
      title={name} parent={stack ? { label: stack, href: hrefOf('projects', stack) } : { label: msg('projects'), href: '#/' }}
      badge={verdict && <StateBadge state={verdict.State} />} summary={summary} actions={<ActionBar target={service.id} />}
    >
      <Tabs base={['services', id]} tabs={tabs} current={tab} />
      <ActionDrawer />
    </Page>
  );
}
