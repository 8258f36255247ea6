// The page of a stack or Compose project.
import { useState } from 'preact/hooks';
import { StateBadge } from '../cluster/state_badge';
import { LoadState, NotFound, Page, Tabs, tabsOf } from '../components/page';
import type { Scope } from '../history/history_api';
import { Timeline } from '../history/timeline';
import { UsagePlots } from '../history/usage';
import { SiteLinks, useRoutes } from '../resources/routes';
import { Log, type LogSource } from '../service/log';
import { needsAttention } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { ActionForm, type ProjectAction, actionLabel } from './actions';
import { GitPanel } from './git';
import { isBusy } from './operations';
import { LastDeployment, Progress } from './progress';
import { type Project, useProjects } from './project_list';
import { ProjectBackups } from './restore';
import { Revisions } from './revisions';
import { SourceTab } from './source_tab';
import { Workloads } from './workloads';

const msg = defineMessages({
  projects: ['Projects', 'Proyectos'],
  project: ['Project on {node}', 'Proyecto en {node}'],
  stack: ['Stack', 'Stack'],
  compose: ['Compose project on {node}, not adopted', 'Proyecto Compose en {node}, sin adoptar'],
  services: ['Services', 'Servicios'],
  logs: ['Logs', 'Logs'],
  usage: ['Usage', 'Uso'],
  events: ['Events', 'Eventos'],
  source: ['Source', 'Fuente'],
  revisions: ['Revisions', 'Revisiones'],
  backups: ['Backups', 'Copias'],
});

function Services({ project: { Name, Git, Deployment, Sites = [], Workloads: verdicts = [] } }: { project: Project }) {
  return (
    <>
      <LastDeployment name={Name} last={Deployment} />
      {Git && <GitPanel name={Name} git={Git} />}
      {Sites.filter(({ State }) => needsAttention(State)).map(({ Route, Message }) => <p key={Route} class="bad">{Route}: {Message}</p>)}
      <Workloads title={msg('services')} verdicts={verdicts} />
    </>
  );
}

function actionsOf({ Kind, State, Workloads: verdicts = [] }: Project): ProjectAction[] {
  const running: ProjectAction[] = State === 'stopped' ? [] : ['restart', 'stop'];
  const stopped: ProjectAction[] = verdicts.some((verdict) => verdict.State === 'stopped') ? ['start'] : [];
  const plain: ProjectAction[] = Kind === 'compose' ? ['adopt'] : [];
  return verdicts.length ? [...running, ...stopped, ...plain, 'images', 'remove'] : [];
}

function Loaded({ project, pageKey, tab, error, hasNamesake }: { project: Project; pageKey: string; tab: string; error: string | undefined; hasNamesake: boolean }) {
  const { rights, info } = useViewState().cluster;
  const [action, setAction] = useState<ProjectAction>();
  const routes = useRoutes();
  const { Name: name, Kind, Node, NodeID, Sites = [], Workloads: verdicts = [] } = project;
  const isAdmin = rights.has('admin');
  const mayChange = Kind === 'stack' ? rights.has('deploy') : isAdmin;
  const scope: Scope = { name, ...(Kind === 'compose' && NodeID && { node: NodeID }) };
  const sources = verdicts.filter(({ Type }) => isAdmin || Type !== 'container').sort((a, b) => (a.Name < b.Name ? -1 : 1))
    .map(({ Type, ID, Name, NodeID: node }): LogSource => (Type === 'container' ? { container: ID, node, name: Name } : { service: ID }));
  const tabs = tabsOf(
    { key: 'services', label: msg('services'), show: () => <Services project={project} /> },
    rights.has('logs') && { key: 'logs', label: msg('logs'), show: () => <Log name={name} sources={sources} scope={scope} /> },
    { key: 'usage', label: msg('usage'), show: () => <UsagePlots scope={scope} /> },
    { key: 'events', label: msg('events'), show: () => <Timeline scope={scope} /> },
    mayChange && { key: 'source', label: msg('source'), show: () => <SourceTab project={project} /> },
    Kind !== 'compose' && { key: 'revisions', label: msg('revisions'), show: () => <Revisions project={project} mayChange={mayChange} /> },
    isAdmin && info.value?.swarm !== 'worker' && { key: 'backups', label: msg('backups'), show: () => <ProjectBackups name={name} hasNamesake={hasNamesake} /> },
  );
  const buttons = mayChange && actionsOf(project).map((item) => (
    <button
      key={item} type="button" class={item === 'images' || item === 'remove' ? 'quiet' : 'button'} aria-expanded={action === item} disabled={isBusy(name)}
      onClick={() => setAction(action === item ? undefined : item)}
    >
      {actionLabel(item)}
    </button>
  ));
  return (
    <Page
      title={name} parent={{ label: msg('projects'), href: '#/' }} badge={<StateBadge state={error ? 'unknown' : project.State} />} actions={buttons}
      summary={<><span>{msg(Kind, { node: Node })}</span><SiteLinks sites={Sites} routes={routes} /></>}
    >
      {error && <p class="bad" role="alert">{error}</p>}
      {action && <ActionForm key={action} action={action} project={project} close={() => setAction(undefined)} />}
      <Progress name={name} />
      <Tabs base={['projects', pageKey]} tabs={tabs} current={tab} />
    </Page>
  );
}

export function ProjectPage({ projectKey, tab }: { projectKey: string; tab: string }) {
  const [name = '', node] = projectKey.split('@');
  const list = useProjects(name);
  // An address stays valid when its project is adopted, or its server creates a swarm.
  const project = list.value?.find(({ key }) => key === projectKey) ?? list.value?.find(({ NodeID }) => !node || !NodeID || NodeID === node);
  if (project) return <Loaded project={project} pageKey={projectKey} tab={tab} error={list.error} hasNamesake={Boolean(list.value?.some((other) => other !== project))} />;
  return list.value ? <NotFound /> : <div class="page"><LoadState of={list} /></div>;
}
