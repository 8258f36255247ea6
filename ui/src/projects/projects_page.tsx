// The home page: the status line, the projects, and the services and containers that belong to none.
import { HealthSummary } from '../cluster/health_summary';
import { StateBadge, severityOf } from '../cluster/state_badge';
import { Ago } from '../components/age';
import { FilterField, LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { WithCode } from '../components/with_code';
import { type Usage, useHistory } from '../history/history_api';
import { SiteLinks, useRoutes } from '../resources/routes';
import { hrefOf } from '../state/addresses';
import { useViewState } from '../state/view_state';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { formatCpu, formatMemory } from '../text/sizes';
import { CommitLink } from './git';
import { type Project, useProjects } from './project_list';
import { Workloads } from './workloads';

const msg = defineMessages({
  title: ['Projects', 'Proyectos'],
  name: ['Name', 'Nombre'],
  state: ['State', 'Estado'],
  sites: ['Sites', 'Sitios'],
  node: ['Node', 'Nodo'],
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  deployed: ['Last deployment', 'Último despliegue'],
  swarm: ['swarm', 'swarm'],
  plain: ['not adopted', 'sin adoptar'],
  open: ['in progress', 'en curso'],
  restored: ['undone', 'deshecho'],
  failed: ['failed', 'fallido'],
  create: ['New project', 'Proyecto nuevo'],
  containers: ['Containers', 'Contenedores'],
  others: ['Other services and containers', 'Otros servicios y contenedores'],
  none: ['No projects yet.', 'Todavía no hay proyectos.'],
  begin: ['A project is a Compose file that Panal runs. Paste one, upload its files or follow a Git repository.', 'Un proyecto es un archivo Compose que Panal ejecuta. Pega uno, sube sus archivos o sigue un repositorio Git.'],
  worker: ['This node is a worker. To see the projects, open the web UI on a manager: {managers}.', 'Este nodo es un worker. Para ver los proyectos, abre la interfaz en un manager: {managers}.'],
  tooOld: ['This daemon is too old to list projects. Upgrade it, or see its services on the Nodes page.', 'Este daemon es demasiado antiguo para listar proyectos. Actualízalo, o mira sus servicios en la página Nodos.'],
  events: ['Events', 'Eventos'],
  Backups: ['Backups', 'Copias de seguridad'],
  Alerts: ['Alerts', 'Alertas'],
});

const usageSeconds = 180;

function LastDeployment({ project: { Kind, Deployment, Git } }: { project: Project }) {
  if (!Deployment) return Kind === 'compose' ? <span class="muted">{msg('plain')}</span> : null;
  const { Result, Started } = Deployment;
  return (
    <span class="whole">
      <Ago since={secondsOf(Started)} />
      {(Result === 'open' || Result === 'restored' || Result === 'failed') && <span class={Result === 'open' ? 'marked' : 'bad'}>, {msg(Result)}</span>}
      {Git && <> <CommitLink address={Git.Address} commit={Git.Commit} /></>}
    </span>
  );
}

function Protection() {
  const { status, rights } = useViewState().cluster;
  const pages = { Backups: '#/storage/backups', Alerts: '#/settings/alerts' };
  return (
    <ul class="protection small">
      {status.report.value?.Protection.map(({ Name, State, Message }) => {
        const known = Name === 'Backups' || Name === 'Alerts' ? Name : undefined;
        const label = known ? msg(known) : Name;
        return <li key={Name}>{known && rights.has('admin') ? <a href={pages[known]}>{label}</a> : label}{Message ? <span class={State === 'failing' ? 'bad' : 'muted'}><WithCode text={Message} /></span> : <StateBadge state={State} />}</li>;
      })}
    </ul>
  );
}

export function ProjectsPage() {
  const { rights, info, status } = useViewState().cluster;
  const projects = useProjects();
  const routes = useRoutes();
  const series = useHistory<Usage>('usage', { points: '1', by: 'owner' }, usageSeconds, { pollMs: 60_000, ignoresEvents: true }).value?.Series ?? [];
  const all = projects.value ?? [];
  // Usage is summed by name, so it is unknown for projects that share one.
  const usageOf = (name: string, metric: 'CPU' | 'Memory'): number => {
    const values = all.filter(({ Name }) => Name === name).length > 1 ? [] : series.filter(({ Owner }) => Owner === name).flatMap((item) => item[metric]?.Mean.findLast((value) => value !== null) ?? []);
    return values.length ? values.reduce((a, b) => a + b) : -1;
  };
  const rows = all.map((project): Row => {
    const { key, Name, Message, Working = 0, Desired = 0, Sites = [], Deployment } = project;
    const state = projects.error ? 'unknown' : project.State;
    const node = project.Node || msg('swarm');
    const [cpu, memory] = [usageOf(Name, 'CPU'), usageOf(Name, 'Memory')];
    const sites = Sites.map(({ Route }) => Route).join(' ');
    return {
      key,
      text: `${Name} ${node} ${sites}`,
      order: [Name, severityOf(state), sites || '\uffff', node, cpu, memory, secondsOf(Deployment?.Started)],
      cells: [
        <a class="name" href={hrefOf('projects', key)}>{Name}</a>,
        <StateBadge state={state} count={Desired ? `${Working}/${Desired}` : ''} message={state === 'working' ? '' : Message} />,
        Sites.length > 0 && <div class="site-list"><SiteLinks sites={Sites} routes={routes} max={2} /></div>,
        node, cpu >= 0 && <span class="whole">{formatCpu(cpu)}</span>, memory > 0 && <span class="whole">{formatMemory(memory)}</span>, <LastDeployment project={project} />,
      ],
    };
  }).sort((a, b) => Number(Number(b.order?.[1]) >= severityOf('waiting')) - Number(Number(a.order?.[1]) >= severityOf('waiting')));
  const isWorker = info.value?.swarm === 'worker';
  const isTooOld = projects.status === 404;
  const others = status.report.value?.Workloads.filter(({ Group }) => isWorker || isTooOld || !Group) ?? [];
  const mayCreate = rights.has('deploy') && !isWorker && !isTooOld;
  const tools = (
    <>
      {rows.length + others.length > 0 && <FilterField />}
      {rights.has('overview') && <a class="quiet" href="#/containers">{msg('containers')}</a>}
      <a class="quiet" href="#/problems">{msg('events')}</a>
      {mayCreate && <a class="button go" href="#/new">{msg('create')}</a>}
    </>
  );
  const empty = isWorker ? msg('worker', { managers: info.value?.managers.join(', ') }) : isTooOld ? msg('tooOld') : projects.value ? <><p>{msg('none')}</p>{mayCreate && <p>{msg('begin')}</p>}</> : '';
  return (
    <div class="page home">
      <HealthSummary opensPages />
      <div class="page-body">
        <Table title={msg('title')} headings={(['name', 'state', 'sites', 'node', 'cpu', 'memory', 'deployed'] as const).map((key) => msg(key))} rows={rows} tools={tools} empty={empty} isCompact>
          {!isWorker && !isTooOld && <LoadState of={projects} />}
        </Table>
        {others.length > 0 && <Workloads title={msg('others')} verdicts={others} />}
        <Protection />
      </div>
    </div>
  );
}
