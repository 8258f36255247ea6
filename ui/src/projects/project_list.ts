// The list of projects, with the key that a project has in addresses.
import { projectKey } from '../state/addresses';
import { useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import type { ProjectSummary } from './project_api';

export interface Project extends ProjectSummary {
  key: string;
}

/** With `name`, it lists only the projects of that name, and includes their workloads. A worker has no list. */
export function useProjects(name = '') {
  const { engine, info } = useViewState().cluster;
  const path = `/panal/projects/summary${name && `?name=${encodeURIComponent(name)}`}`;
  const load = async (stopped: AbortSignal): Promise<Project[]> => {
    const { Projects = [] } = await engine.get<{ Projects?: ProjectSummary[] }>(path, stopped);
    return Projects.map((project) => ({ ...project, key: projectKey(project.Name, project.Kind === 'compose' ? project.NodeID : '') }));
  };
  return useLoad(info.value?.swarm !== 'worker' && path, load, { pollMs: name ? 3000 : 5000, ignoresEvents: true });
}
