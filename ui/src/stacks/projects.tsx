// The Compose projects of all nodes, as the daemon's status lists their containers.
import { stack as open } from '../app/router';
import { describeVerdict, onNode } from '../cluster/format';
import { serviceOf } from '../cluster/verdicts';
import { Icon } from '../components/icon';
import { type Verdict, needsAttention, shapeOfState } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  title: ['Compose projects', 'Proyectos Compose'],
  about: ['A Compose project on {node}. Change it with panal deploy or panal compose, whichever has started it.', 'Un proyecto Compose en {node}. Modifícalo con panal deploy o panal compose, según cuál lo haya iniciado.'],
  gone: ['This project no longer exists.', 'Este proyecto ya no existe.'],
});

interface Project {
  name: string;
  node: string;
  containers: Verdict[];
}

/** A project's key is NAME@NODE. The name of a stack cannot contain "@". */
export const isProjectKey = (key: string): boolean => key.includes('@');

export function projectsOf(verdicts: Iterable<Verdict>): Map<string, Project> {
  const out = new Map<string, Project>();
  for (const verdict of verdicts) {
    if (verdict.Type !== 'container' || !verdict.Group) continue;
    const key = `${verdict.Group}@${verdict.NodeID ?? ''}`;
    const project = out.get(key) ?? { name: verdict.Group, node: verdict.Node ?? '', containers: [] };
    project.containers.push(verdict);
    out.set(key, project);
  }
  return new Map([...out].sort(([a], [b]) => (a < b ? -1 : 1)));
}

export function ProjectList({ projects }: { projects: ReadonlyMap<string, Project> }) {
  if (!projects.size) return null;
  return (
    <section class="projects">
      <h2>{msg('title')} <span class="muted">{projects.size}</span></h2>
      <ul>
        {[...projects].map(([key, { name, node, containers }]) => (
          <li key={key}>
            <a href={`#/stacks/${encodeURIComponent(key)}`} aria-current={open.value === key ? 'page' : undefined}>
              <b class="cut">{name}</b>
              <span class={`count ${containers.some(({ State }) => needsAttention(State)) ? 'bad' : ''}`}>{containers.filter(({ State }) => State === 'working').length}/{containers.length}</span>
              <span class="under muted small"><span class="cut">{onNode(node)}</span></span>
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}

export function ProjectPanel({ project }: { project: Project | undefined }) {
  const { cluster } = useViewState();
  if (!project) return <div class="stack-panel is-read-only"><p class="heading muted">{cluster.status.freshness.value !== 'checking' && msg('gone')}</p></div>;
  return (
    <div class="stack-panel is-read-only">
      <div class="heading"><h1>{project.name}</h1></div>
      <div class="beside">
        <p class="muted">{msg('about', { node: project.node })}</p>
        <ul class="services">
          {[...project.containers].sort((a, b) => (a.Name < b.Name ? -1 : 1)).map((verdict) => {
            const service = serviceOf(cluster, verdict);
            return (
              <li key={verdict.ID} class={`h${cluster.hue(service)}`}>
                <a class="service" href={`#/service/${encodeURIComponent(service)}`}>
                  <Icon of={shapeOfState(verdict.State)} tone={verdict.State === 'failing' ? 'bad' : ''} />
                  <span class="cut">{verdict.Name} <span class="muted">{verdict.Image}</span></span>
                </a>
                <p class={`small ${needsAttention(verdict.State) ? 'bad' : 'muted'}`}>{describeVerdict(verdict)}</p>
              </li>
            );
          })}
        </ul>
      </div>
    </div>
  );
}
