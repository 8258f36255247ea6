// The Resources tab, which lists images, HTTP routes, volumes, backups, networks, secrets and configs.
import type { ComponentChildren } from 'preact';
import { Age } from '../components/age';
import { useViewState } from '../state/view_state';
import type { VolumeRow } from '../state/rows';
import { defineMessages } from '../text/messages';
import { useResourceList } from './use_resource_list';
import { Backups } from './backups';
import { ClusterVolumes } from './cluster_volumes';
import { Images } from './images';
import { CreateForm } from './create_forms';
import { removalOf } from './removal';
import { RouteTable } from './routes';
import { type Form, type Row, Table } from './table';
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
  subnet: ['Subnet', 'Subred'],
  changed: ['Updated', 'Actualizado'],
  ago: ['{t} ago', 'hace {t}'],
  onlyNames: ['The content of a secret is never shown.', 'El contenido de un secreto nunca se muestra.'],
  newVolume: ['New volume', 'Volumen nuevo'],
  newNetwork: ['New network', 'Red nueva'],
  newSecret: ['New secret', 'Secreto nuevo'],
  newConfig: ['New config', 'Configuración nueva'],
});

const newOf = { volume: 'newVolume', network: 'newNetwork', secret: 'newSecret', config: 'newConfig' } as const;

const createForms = (kind: ResourceKind): Form[] => [{ label: msg(newOf[kind]), show: (title, close) => <CreateForm kind={kind} title={title} close={close} /> }];

export function ResourcesView() {
  const { cluster } = useViewState();
  const ago = (time: number | undefined) => (time ? <Age since={time} format={(t) => msg('ago', { t })} /> : '');
  const isSwarm = cluster.info.value?.swarm === 'manager';
  const seesAll = cluster.rights.has('overview');
  const { rows: nodeVolumes } = useResourceList<VolumeRow>('/panal/volumes', isSwarm && seesAll);
  const usersOf = useResourceUsers();
  const canCreate = cluster.info.value?.swarm !== 'worker';
  const row = (kind: ResourceKind, id: string, name: string, cells: ComponentChildren[], node?: string): Row => {
    const users = usersOf(kind, id, name, node);
    const removal = removalOf(cluster, kind, id, name, node);
    return { key: `${node ?? ''}/${id}`, text: [name, cluster.nodeName(node), ...users].join(' '), cells: [...cells, users.join(', ')], users, ...(removal && { removal }) };
  };
  // A manager lists the volumes of the panal driver in their own table.
  const volumes = (isSwarm ? nodeVolumes.filter((item) => item.driver !== 'panal') : cluster.volumes.value).map((item) => row('volume', item.name, item.name, [item.name, cluster.nodeName(item.node), item.driver], item.node));
  const networks = cluster.networks.value.map((item) => row('network', item.id, item.name, [<a href={`#/network/${encodeURIComponent(item.id)}`}>{item.name}</a>, <span class="whole">{item.driver}</span>, <span class="whole">{item.subnet}</span>]));
  const named = (kind: 'secret' | 'config', rows: typeof cluster.secrets.value) => rows.map((item) => row(kind, item.id, item.name, [item.name, ago(item.updated ?? item.created)]));
  return (
    <div class="resources">
      {seesAll && <Images />}
      {seesAll && <RouteTable />}
      <ClusterVolumes />
      {canCreate && cluster.rights.has('admin') && <Backups />}
      {seesAll && <Table title={msg('volumes')} headings={[msg('name'), msg('node'), msg('driver'), msg('usedBy')]} rows={volumes} forms={createForms('volume')} />}
      <Table title={msg('networks')} headings={[msg('name'), msg('driver'), msg('subnet'), msg('usedBy')]} rows={networks} forms={canCreate ? createForms('network') : []} />
      <Table title={msg('secrets')} headings={[msg('name'), msg('changed'), msg('usedBy')]} rows={named('secret', cluster.secrets.value)} note={msg('onlyNames')} forms={isSwarm ? createForms('secret') : []} />
      <Table title={msg('configs')} headings={[msg('name'), msg('changed'), msg('usedBy')]} rows={named('config', cluster.configs.value)} forms={isSwarm ? createForms('config') : []} />
    </div>
  );
}
