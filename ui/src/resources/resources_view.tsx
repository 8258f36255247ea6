// What the cluster keeps: images with who has them, volumes, networks, secrets and configs by name.
import type { ComponentChildren } from 'preact';
import { Aged } from '../components/age';
import { useDesk } from '../state/view_state';
import type { VolumeRow } from '../state/rows';
import { speak } from '../text/messages';
import { useAsked } from './use_resource_list';
import { Images } from './images';
import { Making } from './create_forms';
import { removalOf } from './removal';
import { type Form, type Row, Table } from './table';
import { type Kind, useUses } from './users';

const say = speak({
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

const makes = (kind: Kind): Form[] => [{ label: say(newOf[kind]), show: (title, close) => <Making kind={kind} title={title} close={close} /> }];

export function StockView() {
  const { cluster } = useDesk();
  const ago = (time: number | undefined) => (time ? <Aged since={time} say={(t) => say('ago', { t })} /> : '');
  const isSwarm = cluster.about.value?.swarm === 'manager';
  const { rows: asked } = useAsked<VolumeRow>('/panal/volumes', isSwarm);
  const usersOf = useUses();
  const may = cluster.about.value?.swarm !== 'worker';
  const row = (kind: Kind, id: string, name: string, cells: ComponentChildren[], node?: string): Row => {
    const users = usersOf(kind, id, name, node);
    const removal = removalOf(cluster, kind, id, name, node);
    return { key: `${node ?? ''}/${id}`, text: [name, cluster.nodeName(node), ...users].join(' '), cells: [...cells, users.join(', ')], users, ...(removal && { removal }) };
  };
  const volumes = (isSwarm ? asked : cluster.volumes.value).map((one) => row('volume', one.name, one.name, [one.name, cluster.nodeName(one.node), one.driver], one.node));
  const networks = cluster.networks.value.map((one) => row('network', one.id, one.name, [<a href={`#/network/${encodeURIComponent(one.id)}`}>{one.name}</a>, <span class="whole">{one.driver}</span>, <span class="whole">{one.subnet}</span>]));
  const named = (kind: 'secret' | 'config', rows: typeof cluster.secrets.value) => rows.map((one) => row(kind, one.id, one.name, [one.name, ago(one.updated ?? one.created)]));
  return (
    <div class="stock">
      <Images />
      <Table title={say('volumes')} heads={[say('name'), say('node'), say('driver'), say('usedBy')]} rows={volumes} forms={makes('volume')} />
      <Table title={say('networks')} heads={[say('name'), say('driver'), say('subnet'), say('usedBy')]} rows={networks} forms={may ? makes('network') : []} />
      <Table title={say('secrets')} heads={[say('name'), say('changed'), say('usedBy')]} rows={named('secret', cluster.secrets.value)} note={say('onlyNames')} forms={isSwarm ? makes('secret') : []} />
      <Table title={say('configs')} heads={[say('name'), say('changed'), say('usedBy')]} rows={named('config', cluster.configs.value)} forms={isSwarm ? makes('config') : []} />
    </div>
  );
}
