// The page of a node: its usage, what fills its disk, and its events.
import { ActionBar } from '../actions/action_bar';
import { ActionDrawer } from '../actions/action_dialog';
import { LoadState, NotFound, Page, Tabs, tabsOf } from '../components/page';
import { type Row, Table } from '../components/table';
import { Timeline } from '../history/timeline';
import { UsagePlots } from '../history/usage';
import { containerHref, hrefOf } from '../state/addresses';
import { isResponding } from '../state/cards';
import type { NodeRow } from '../state/rows';
import { useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { formatMemory, formatSize } from '../text/sizes';
import { describeRole, downLabel } from './format';
import { UsageMeters } from './host_usage';

const kinds = {
  images: ['Images', 'Imágenes'],
  'build-cache': ['Build cache', 'Caché de compilación'],
  logs: ['Logs', 'Logs'],
  containers: ['Files in containers', 'Archivos en contenedores'],
  volumes: ['Volumes', 'Volúmenes'],
  'cluster-volumes': ['Cluster volumes', 'Volúmenes del clúster'],
  other: ["Not Panal's", 'Ajeno a Panal'],
} as const;
const describeKind = defineMessages<keyof typeof kinds>(kinds);

const msg = defineMessages({
  nodes: ['Nodes', 'Nodos'],
  usage: ['Usage', 'Uso'],
  disk: ['Disk', 'Disco'],
  events: ['Events', 'Eventos'],
  cores: ['{n} core|{n} cores', '{n} núcleo|{n} núcleos'],
  fills: ['What fills the disk', 'Qué llena el disco'],
  kind: ['Kind', 'Tipo'],
  size: ['Size', 'Tamaño'],
  largest: ['Largest', 'Los mayores'],
  space: ['{used} are used, and {free} are available.', 'Hay {used} en uso y {free} disponibles.'],
});

interface Disk {
  UsedBytes: number;
  AvailableBytes: number;
  Consumers: { Kind: string; SizeBytes: number; Largest: { Name: string; SizeBytes: number }[] }[];
}

function DiskUsage({ node }: { node: NodeRow }) {
  const { cluster } = useViewState();
  const disk = useResource<Disk>(cluster.pathOn(node.id, '/panal/disk'), { ignoresEvents: true });
  const { UsedBytes = 0, AvailableBytes = 0, Consumers = [] } = disk.value ?? {};
  const rows = Consumers.map(({ Kind, SizeBytes, Largest }): Row => {
    const label = Object.hasOwn(kinds, Kind) ? describeKind(Kind as keyof typeof kinds) : Kind;
    const hrefOfItem = (name: string) => (Kind === 'volumes' ? hrefOf('storage', 'volumes', node.id, name) : containerHref(node.id, name));
    return {
      key: Kind,
      text: label,
      cells: [
        Kind === 'images' ? <a href="#/storage/images">{label}</a> : label,
        <span class="share"><span class="whole">{formatSize(SizeBytes)}</span><progress aria-label={label} value={SizeBytes} max={UsedBytes || 1} /></span>,
        Largest.length > 0 && <div>{Largest.map((item) => <div key={item.Name}><a href={hrefOfItem(item.Name)}>{item.Name}</a> <span class="muted whole">{formatSize(item.SizeBytes)}</span></div>)}</div>,
      ],
    };
  });
  return (
    <Table title={msg('fills')} headings={[msg('kind'), msg('size'), msg('largest')]} rows={rows} empty="" note={msg('space', { used: formatSize(UsedBytes), free: formatSize(AvailableBytes) })}>
      <LoadState of={disk} />
    </Table>
  );
}

export function NodePage({ id, tab }: { id: string; tab: string }) {
  const { cluster } = useViewState();
  const node = cluster.findNode(id);
  if (!node) return <NotFound />;
  const scope = cluster.info.value?.swarm === 'manager' ? { node: node.id } : {};
  const tabs = tabsOf(
    cluster.rights.has('overview') && { key: 'usage', label: msg('usage'), show: () => <><UsageMeters node={node.id} /><UsagePlots scope={scope} isHost /></> },
    cluster.rights.has('admin') && { key: 'disk', label: msg('disk'), show: () => <DiskUsage node={node} /> },
    { key: 'events', label: msg('events'), show: () => <Timeline scope={scope} /> },
  );
  const facts = [describeRole(node), node.address, node.arch, node.cpus && msg('cores', { n: node.cpus }), node.memory && formatMemory(node.memory), node.engine && `Panal ${node.engine}`];
  return (
    <Page
      title={node.name} parent={{ label: msg('nodes'), href: '#/nodes' }} badge={!isResponding(node) && <span class="bad">{downLabel()}</span>}
      summary={facts.filter(Boolean).map((text) => <span key={text}>{text}</span>)} actions={<ActionBar target={node.id} />}
    >
      <Tabs base={['nodes', id]} tabs={tabs} current={tab} />
      <ActionDrawer />
    </Page>
  );
}
