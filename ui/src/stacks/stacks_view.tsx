// The Stacks tab: the list of stacks and Compose projects, and the panel of the selected one.
import { useEffect, useState } from 'preact/hooks';
import { stack as open } from '../app/router';
import { verdictsOf } from '../cluster/verdicts';
import { Command } from '../components/command';
import { Icon } from '../components/icon';
import { useViewState } from '../state/view_state';
import type { ClusterInfo } from '../state/cluster';
import type { ServiceRow } from '../state/rows';
import { needsAttention } from '../state/verdict';
import { defineMessages } from '../text/messages';
import { ProjectList, ProjectPanel, isProjectKey, projectsOf } from './projects';
import { drafts } from './stack_api';
import { ReadOnlyStackPanel, StackPanel } from './stack_panel';

const msg = defineMessages({
  title: ['Stacks', 'Stacks'],
  create: ['New stack', 'Stack nuevo'],
  services: ['{n} service|{n} services', '{n} servicio|{n} servicios'],
  none: ['No stacks yet. A stack is a group of services defined in a Compose file.', 'Todavía no hay stacks. Un stack es un grupo de servicios definidos en un archivo Compose.'],
  needsSwarm: ['Stacks require a swarm', 'Los stacks requieren un swarm'],
  needsSwarmWhy: ['This node is not in a swarm. To create one, run:', 'Este nodo no está en un swarm. Para crear uno, ejecuta:'],
  worker: ['Only managers can deploy stacks', 'Solo los managers pueden desplegar stacks'],
  workerWhy: ['This node is a worker. Open the web UI on a manager: {managers}.', 'Este nodo es un worker. Abre la interfaz en un manager: {managers}.'],
});

export function stacksOf(services: readonly ServiceRow[]): Map<string, ServiceRow[]> {
  const out = new Map<string, ServiceRow[]>();
  for (const service of services) if (service.stack) out.set(service.stack, [...(out.get(service.stack) ?? []), service]);
  return new Map([...out].sort(([a], [b]) => (a < b ? -1 : 1)));
}

const sum = (services: readonly ServiceRow[], field: 'running' | 'wanted'): number => services.reduce((all, item) => all + (item[field] ?? 0), 0);

function List({ stacks }: { stacks: ReadonlyMap<string, ServiceRow[]> }) {
  const { cluster } = useViewState();
  const broken = new Set(verdictsOf(cluster).filter(({ State }) => needsAttention(State)).map(({ ID }) => ID));
  return (
    <>
      <div class="title">
        <h2>{msg('title')} <span class="muted">{stacks.size || ''}</span></h2>
        {cluster.rights.has('deploy') && <a class="quiet" href="#/stacks" aria-current={open.value ? undefined : 'page'}>{msg('create')}</a>}
      </div>
      {!stacks.size && <p class="muted">{msg('none')}</p>}
      <ul>
        {[...stacks].map(([name, services]) => (
          <li key={name}>
            <a href={`#/stacks/${encodeURIComponent(name)}`} aria-current={open.value === name ? 'page' : undefined}>
              <b class="cut">{name}</b>
              <span class={`count ${services.some(({ id }) => broken.has(id)) ? 'bad' : ''}`}>{sum(services, 'running')}/{sum(services, 'wanted')}</span>
              <span class="under muted small">
                {services.slice(0, 8).map((service) => <span key={service.id} class={`tinted h${cluster.hue(service.id)}`}><Icon of="run" /></span>)}
                {msg('services', { n: services.length })}
              </span>
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}

function NotAManager({ about }: { about: ClusterInfo }) {
  if (about.swarm === 'worker') return <section class="notice-page"><h1>{msg('worker')}</h1><p>{msg('workerWhy', { managers: about.managers.join(', ') })}</p></section>;
  return <section class="notice-page"><h1>{msg('needsSwarm')}</h1><p>{msg('needsSwarmWhy')}</p><Command line="panal swarm init" /></section>;
}

export function StacksView() {
  const { cluster } = useViewState();
  const about = cluster.info.value;
  const stacks = stacksOf(cluster.services.value);
  // The panel keeps its key, and so its state, when a new stack gets its name.
  const [panel, setPanel] = useState({ stack: open.value, key: 0 });
  useEffect(() => {
    if (panel.stack !== open.value) setPanel({ stack: open.value, key: panel.key + 1 });
  }, [open.value]);
  const projects = projectsOf(cluster.status.verdicts.value.values());
  const notice = about && about.swarm !== 'manager' ? <NotAManager about={about} /> : null;
  if (notice && !projects.size) return notice;
  const onCreated = (stack: string) => {
    setPanel({ ...panel, stack });
    open.value = stack;
  };
  const services = stacks.get(panel.stack) ?? [];
  const isKnown = stacks.has(panel.stack) || drafts.value.has(panel.stack);
  const stackPanel = cluster.rights.has('deploy')
    ? <StackPanel key={panel.key} stack={panel.stack} services={services} existingNames={[...stacks.keys()]} isGone={panel.stack !== '' && !isKnown} onCreated={onCreated} />
    : <ReadOnlyStackPanel key={panel.key} stack={panel.stack} services={services} />;
  return (
    <div class="stacks">
      <nav class="stack-list" aria-label={msg('title')}>
        {!notice && <List stacks={stacks} />}
        <ProjectList projects={projects} />
      </nav>
      {isProjectKey(panel.stack) ? <ProjectPanel project={projects.get(panel.stack)} /> : notice ?? stackPanel}
    </div>
  );
}
