// The table of all containers on all nodes.
import { useState } from 'preact/hooks';
import { StateBadge, severityOf } from '../cluster/state_badge';
import { Checkbox } from '../components/fields';
import { FilterField, MissingNodes, Page } from '../components/page';
import { type Row, Table } from '../components/table';
import { containerHref, hrefOf, projectKey } from '../state/addresses';
import { isPending } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { ContainerPorts, containerName, labels, useContainers } from './container_list';

const msg = defineMessages({
  title: ['Containers', 'Contenedores'],
  all: ['On all nodes', 'En todos los nodos'],
  projects: ['Projects', 'Proyectos'],
  name: ['Name', 'Nombre'],
  state: ['State', 'Estado'],
  project: ['Project', 'Proyecto'],
  node: ['Node', 'Nodo'],
  image: ['Image', 'Imagen'],
  ports: ['Ports', 'Puertos'],
  status: ['Uptime', 'Actividad'],
  ended: ['Include finished tasks', 'Incluir las tareas terminadas'],
  loading: ['Loading…', 'Cargando…'],
});

export function ContainersPage() {
  const { status, info } = useViewState().cluster;
  const [showsEnded, setShowsEnded] = useState(false);
  const { lists, containers } = useContainers();
  const shown = containers.filter(({ Labels, State }) => showsEnded || State === 'running' || !Labels?.[labels.service]);
  const rows = shown.map((container): Row => {
    const { Id, Labels, Status, Created, node } = container;
    const name = containerName(container);
    const verdict = status.verdicts.value.get(Id);
    // The daemon judges a service as a whole, so a running task shows the state of its service.
    const state = verdict?.State ?? (container.State === 'running' ? undefined : 'stopped');
    const stack = Labels?.[labels.stack];
    const project = stack ?? Labels?.[labels.project] ?? '';
    const image = container.Image.replace(/@.*/, '');
    const serviceState = status.verdicts.value.get(Labels?.[labels.serviceId] ?? '')?.State ?? 'unknown';
    return {
      key: Id,
      text: `${name} ${project} ${node.name} ${image}`,
      order: [name, severityOf(state ?? serviceState), project, node.name, image, container.Ports?.find(({ PublicPort }) => PublicPort)?.PublicPort ?? 0, Created],
      cells: [
        <a class="name" href={containerHref(node.id, name)} title={name}>{Labels?.[labels.service] ? name.replace(/\.\w{25}$/, '') : name}</a>,
        <StateBadge state={state ?? serviceState} message={verdict?.State === 'stopped' ? '' : verdict?.Message} />,
        project && <a href={hrefOf('projects', projectKey(project, stack || info.value?.swarm === 'none' ? '' : node.id))}>{project}</a>,
        node.name, <code>{image}</code>, <span class="port-list"><ContainerPorts container={container} /></span>, <span class="muted">{Status}</span>,
      ],
    };
  }).sort((a, b) => a.text.localeCompare(b.text, 'en', { numeric: true }));
  const tools = <><FilterField />{info.value?.swarm !== 'none' && <Checkbox value={showsEnded} change={setShowsEnded}>{msg('ended')}</Checkbox>}</>;
  return (
    <Page title={msg('title')} parent={{ label: msg('projects'), href: '#/' }}>
      <Table
        title={msg('all')} headings={(['name', 'state', 'project', 'node', 'image', 'ports', 'status'] as const).map((key) => msg(key))} rows={rows} tools={tools} isCompact
        {...(lists.some(isPending) && { empty: msg('loading') })}
      >
        <MissingNodes of={lists} />
      </Table>
    </Page>
  );
}
