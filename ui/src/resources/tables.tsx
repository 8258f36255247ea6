// The tables of volumes, networks, secrets and configs.
import type { ComponentChildren } from 'preact';
import { Ago } from '../components/age';
import { MissingNodes } from '../components/page';
import { type Form, type Row, Table } from '../components/table';
import { hrefOf } from '../state/addresses';
import type { Cluster } from '../state/cluster';
import type { VolumeRow } from '../state/rows';
import { useEachNode, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { formatSize } from '../text/sizes';
import { CreateForm } from './create_forms';
import { removalOf } from './removal';
import { type ResourceKind, useResourceUsers } from './users';

const msg = defineMessages({
  volumes: ['Volumes', 'Volúmenes'],
  networks: ['Networks', 'Redes'],
  secrets: ['Secrets', 'Secretos'],
  configs: ['Configs', 'Configuraciones'],
  name: ['Name', 'Nombre'],
  usedBy: ['Used by', 'En uso por'],
  driver: ['Driver', 'Controlador'],
  node: ['Node', 'Nodo'],
  size: ['Size', 'Tamaño'],
  subnet: ['Subnet', 'Subred'],
  changed: ['Updated', 'Actualizado'],
  onlyNames: ['The content of a secret is never shown.', 'El contenido de un secreto nunca se muestra.'],
  volume: ['New volume', 'Volumen nuevo'],
  network: ['New network', 'Red nueva'],
  secret: ['New secret', 'Secreto nuevo'],
  config: ['New config', 'Configuración nueva'],
});

const createForms = (kind: ResourceKind): Form[] => [{ label: msg(kind), show: (title, close) => <CreateForm kind={kind} title={title} close={close} /> }];

function rowOf(cluster: Cluster, kind: ResourceKind, { id, name, node }: { id: string; name: string; node?: string }, users: string[], cells: ComponentChildren[]): Row {
  const removal = removalOf(cluster, kind, id, name, node);
  return { key: `${node ?? ''}/${id}`, text: [name, cluster.nodeName(node), ...users].join(' '), cells: [...cells, users.join(', ')], users, ...(removal && { removal }) };
}

export function Volumes() {
  const { cluster } = useViewState();
  const isManager = cluster.info.value?.swarm === 'manager';
  const isAdmin = cluster.rights.has('admin');
  const onAllNodes = useResource<VolumeRow[]>(isManager && '/panal/volumes').value ?? [];
  const usages = useEachNode<{ Name: string; SizeBytes: number | null }[]>(isAdmin && '/panal/volume-usage', { ignoresEvents: true });
  const sizes = new Map(usages.flatMap(({ node, value = [] }) => value.map(({ Name, SizeBytes }) => [`${node.id}/${Name}`, SizeBytes])));
  const { usersOf, lists } = useResourceUsers('volume');
  // A manager lists the volumes of the panal driver in their own table.
  const volumes = isManager ? onAllNodes.filter((item) => item.driver !== 'panal') : cluster.volumes.value;
  const rows = volumes.map(({ name, node = '', driver = '' }): Row => {
    const size = sizes.get(`${node}/${name}`) ?? -1;
    const users = usersOf(name, node);
    const label = /^[0-9a-f]{64}$/.test(name) ? name.slice(0, 12) : name;
    const cells = [isAdmin ? <a class="name" href={hrefOf('storage', 'volumes', node, name)}>{label}</a> : label, size >= 0 && <span class="whole">{formatSize(size)}</span>, cluster.nodeName(node), driver];
    return { ...rowOf(cluster, 'volume', { id: name, name, node }, users, cells), order: [name, size, cluster.nodeName(node), driver, users.join()] };
  }).sort((a, b) => a.text.localeCompare(b.text));
  return (
    <Table title={msg('volumes')} headings={[msg('name'), msg('size'), msg('node'), msg('driver'), msg('usedBy')]} rows={rows} forms={createForms('volume')}>
      <MissingNodes of={isAdmin ? usages : lists} />
    </Table>
  );
}

export function Networks() {
  const { cluster } = useViewState();
  const { usersOf, lists } = useResourceUsers('network');
  const rows = cluster.networks.value.map((item) => rowOf(cluster, 'network', item, usersOf(item.id), [
    <a class="name" href={hrefOf('network', item.id)}>{item.name}</a>, <span class="whole">{item.driver}</span>, <span class="whole">{item.subnet}</span>,
  ]));
  const forms = cluster.info.value?.swarm === 'worker' ? [] : createForms('network');
  return <Table title={msg('networks')} headings={[msg('name'), msg('driver'), msg('subnet'), msg('usedBy')]} rows={rows} forms={forms}><MissingNodes of={lists} /></Table>;
}

export function SwarmFiles({ kind }: { kind: 'secret' | 'config' }) {
  const { cluster } = useViewState();
  const { usersOf } = useResourceUsers(kind);
  const rows = cluster[`${kind}s`].value.map((item) => rowOf(cluster, kind, item, usersOf(item.id), [item.name, <Ago since={item.updated ?? item.created ?? 0} />]));
  return <Table title={msg(`${kind}s`)} headings={[msg('name'), msg('changed'), msg('usedBy')]} rows={rows} forms={createForms(kind)} note={kind === 'secret' ? msg('onlyNames') : ''} />;
}
