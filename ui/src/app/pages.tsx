// Maps an address to its page, and says which sections a user has.
import { AccountPage } from '../account/account_page';
import { isServedByDaemon, isViewer } from '../api/session';
import { ClusterView } from '../cluster/cluster_view';
import { NodePage } from '../cluster/node_page';
import { ProblemsPage } from '../cluster/problems_page';
import { NotFound } from '../components/page';
import { ContainerPage } from '../containers/container_page';
import { ContainersPage } from '../containers/containers_page';
import { LabView } from '../lab/lab_view';
import { NewProjectPage } from '../projects/new_project_page';
import { ProjectPage } from '../projects/project_page';
import { ProjectsPage } from '../projects/projects_page';
import { FilesPage } from '../resources/files_page';
import { SitesPage } from '../resources/routes';
import { StoragePage } from '../resources/storage_page';
import { ServicePage } from '../service/service_page';
import { SettingsPage } from '../settings/settings_page';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { path, selection } from './router';

const titles = {
  projects: ['Projects', 'Proyectos'],
  nodes: ['Nodes', 'Nodos'],
  storage: ['Storage', 'Datos'],
  sites: ['Sites', 'Sitios'],
  settings: ['Settings', 'Ajustes'],
  playground: ['Lab', 'Laboratorio'],
} as const;

export type Section = keyof typeof titles;
export const sectionTitle = defineMessages<Section>(titles);

export function sectionsOf(cluster: Cluster): Section[] {
  if (isViewer) return [];
  const isShown = { sites: cluster.rights.has('overview'), playground: !isServedByDaemon };
  return (Object.keys(titles) as Section[]).filter((section) => !(section in isShown) || isShown[section as keyof typeof isShown]);
}

export function currentSection(): string {
  const [first = ''] = path.value;
  if (isViewer || selection.value) return 'nodes';
  return ['new', 'services', 'containers', 'problems'].includes(first) ? 'projects' : first;
}

export function CurrentPage() {
  const { rights } = useViewState().cluster;
  if (isViewer || selection.value) return <ClusterView />;
  const [page, a = '', b = '', c = '', ...rest] = path.value;
  switch (page) {
    case 'projects': return a ? <ProjectPage key={a} projectKey={a} tab={b} /> : <ProjectsPage />;
    case 'new': return rights.has('deploy') ? <NewProjectPage tab={a} /> : <NotFound />;
    case 'problems': return <ProblemsPage />;
    case 'services': return <ServicePage key={a} id={a} tab={b} />;
    case 'containers':
      if (!rights.has('overview')) return <NotFound />;
      return b ? <ContainerPage key={`${a}/${b}`} node={a} name={b} tab={c} /> : <ContainersPage />;
    case 'nodes': return a ? <NodePage key={a} id={a} tab={b} /> : <ClusterView />;
    case 'storage':
      if (!c) return <StoragePage tab={a} />;
      return rights.has('admin') ? <FilesPage node={b} volume={c} directory={rest} /> : <NotFound />;
    case 'sites': return rights.has('overview') ? <SitesPage /> : <NotFound />;
    case 'settings': return <SettingsPage tab={a} />;
    case 'account': return isServedByDaemon ? <AccountPage /> : <NotFound />;
    case 'playground': return isServedByDaemon ? <NotFound /> : <LabView />;
    default: return <NotFound />;
  }
}
