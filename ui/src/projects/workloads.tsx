// A table of services and containers with the daemon's verdicts on them.
import { PortLink } from '../cluster/ports';
import { StateBadge, severityOf } from '../cluster/state_badge';
import { type Row, Table } from '../components/table';
import { ContainerPorts, useContainers } from '../containers/container_list';
import { containerHref, hrefOf } from '../state/addresses';
import type { Verdict } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  name: ['Name', 'Nombre'],
  state: ['State', 'Estado'],
  place: ['Runs on', 'Se ejecuta en'],
  image: ['Image', 'Imagen'],
  ports: ['Ports', 'Puertos'],
  tasks: ['swarm, {a} of {b}', 'swarm, {a} de {b}'],
});

export function Workloads({ title, verdicts }: { title: string; verdicts: readonly Verdict[] }) {
  const { cluster } = useViewState();
  void cluster.services.value;
  const nodeOf = ({ NodeID }: Verdict) => NodeID || (cluster.info.value?.me ?? '');
  const own = verdicts.filter(({ Type }) => Type === 'container');
  const { containers } = useContainers([...new Set(own.map(nodeOf))], own.map(({ ID }) => ID));
  const rows = [...verdicts].sort((a, b) => a.Name.localeCompare(b.Name, 'en', { numeric: true })).map((verdict): Row => {
    const { ID, Name, State, Message, Image = '', Working: a, Desired: b } = verdict;
    const isContainer = verdict.Type === 'container';
    const service = isContainer ? undefined : cluster.service(ID);
    const container = containers.find(({ Id }) => Id === ID);
    const place = isContainer ? cluster.nodeName(nodeOf(verdict)) : msg('tasks', { a, b });
    const href = isContainer ? cluster.rights.has('overview') && containerHref(nodeOf(verdict), Name) : hrefOf('services', ID);
    const image = Image.replace(/@.*/, '');
    return {
      key: ID,
      text: `${Name} ${image} ${place}`,
      order: [Name, severityOf(State), place, image],
      cells: [
        href ? <a class="name" href={href}>{Name}</a> : Name, <StateBadge state={State} message={Message} />, place, <code>{image}</code>,
        <span class="port-list">{container && <ContainerPorts container={container} />}{service?.ports?.map((port, i) => <PortLink key={i} service={service} port={port} />)}</span>,
      ],
    };
  });
  return <Table title={title} headings={[msg('name'), msg('state'), msg('place'), msg('image'), msg('ports')]} rows={rows} isCompact />;
}
