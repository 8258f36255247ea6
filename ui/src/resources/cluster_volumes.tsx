// The table of cluster volumes, with each one's primary node, replicas and lag.
import { hrefOf } from '../state/addresses';
import { formatAge } from '../state/clock';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { formatSize } from '../text/sizes';
import { type Row, Table } from '../components/table';
import { refreshAfter, useResource } from '../state/use_resource';

const msg = defineMessages({
  title: ['Cluster volumes', 'Volúmenes del clúster'],
  name: ['Name', 'Nombre'],
  state: ['State', 'Estado'],
  size: ['Size', 'Tamaño'],
  primary: ['Primary', 'Primario'],
  replicas: ['Replicas', 'Réplicas'],
  usedBy: ['Used by', 'En uso por'],
  unused: ['No data yet', 'Aún sin datos'],
  healthy: ['Healthy', 'Correcto'],
  degraded: ['Degraded', 'Degradado'],
  moving: ['Moving', 'En traslado'],
  unavailable: ['Unavailable', 'No disponible'],
  unknown: ['Unknown', 'Desconocido'],
  lag: ['{t} behind', '{t} de retraso'],
  copying: ['copying', 'copiando'],
  down: ['down', 'caído'],
  diverged: ['The local volume {volume} on {node} has writes that a failover left behind.', 'El volumen local {volume} de {node} tiene escrituras que quedaron atrás en una conmutación.'],
  note: ['If a primary node fails, the writes that its replicas have not received are missing after a failover.', 'Si falla un nodo primario, tras la conmutación faltan las escrituras que sus réplicas no han recibido.'],
  removal: ["The volume's data, replicas and snapshots will be permanently deleted on all nodes within seven days. Until then, panal volume undelete can bring them back.", 'Los datos, las réplicas y las instantáneas del volumen se borrarán de forma permanente en todos los nodos en un plazo de siete días. Hasta entonces, panal volume undelete puede recuperarlos.'],
  go: ['Remove {name}', 'Borrar {name}'],
});

interface Replica {
  Node: string;
  State: 'current' | 'lagging' | 'copying' | 'down' | 'unknown';
  LagSeconds?: number;
}

/** An element of GET /panal/cluster-volumes. */
export interface ClusterVolume {
  Name: string;
  Status: {
    State: 'unused' | 'healthy' | 'degraded' | 'moving' | 'unavailable' | 'unknown';
    Message: string;
    Primary: string;
    SizeBytes: number;
    Replicas: Replica[];
    Diverged: { Node: string; Volume: string }[];
    Services: string[];
    Warnings: string[];
  };
}

/** Lag changes without a cluster event, so the list is polled. */
const pollMs = 5000;

function ReplicaLine({ replica: { Node, State, LagSeconds } }: { replica: Replica }) {
  const details = [State === 'down' || State === 'copying' ? msg(State) : '', LagSeconds === undefined ? '' : msg('lag', { t: formatAge(LagSeconds) })];
  return <div>{Node} <span class={State === 'down' || State === 'lagging' ? 'bad' : 'muted'}>{details.filter(Boolean).join(', ')}</span></div>;
}

function StateCell({ status }: { status: ClusterVolume['Status'] }) {
  const problems = [...status.Diverged.map(({ Node, Volume }) => msg('diverged', { node: Node, volume: Volume })), ...status.Warnings];
  return (
    <div>
      <div class={status.State === 'degraded' || status.State === 'unavailable' ? 'bad' : ''}>{msg(status.State)}</div>
      {status.Message && <div class="muted small">{status.Message}</div>}
      {problems.map((text) => <div key={text} class="bad small">{text}</div>)}
    </div>
  );
}

/** With `isOptional`, it renders nothing unless the swarm has cluster volumes. */
export function ClusterVolumes({ isOptional }: { isOptional: boolean }) {
  const { cluster } = useViewState();
  const volumes = useResource<ClusterVolume[]>(cluster.info.value?.swarm === 'manager' && '/panal/cluster-volumes', { pollMs }).value ?? [];
  if (isOptional && !volumes.length) return null;
  const rows = volumes.map(({ Name: name, Status: status }): Row => ({
    key: name,
    text: [name, status.Primary, ...status.Replicas.map((replica) => replica.Node), ...status.Services].join(' '),
    cells: [
      status.Primary && cluster.rights.has('admin') ? <a class="name" href={hrefOf('storage', 'volumes', status.Primary, name)}>{name}</a> : name,
      <StateCell status={status} />,
      <span class="whole">{status.Primary && status.State !== 'unknown' && formatSize(status.SizeBytes)}</span>,
      status.Primary,
      <div>{status.Replicas.map((replica) => <ReplicaLine key={replica.Node} replica={replica} />)}</div>,
      status.Services.join(', '),
    ],
    users: status.Services,
    removal: {
      title: name, effects: [msg('removal')], command: `panal volume rm ${shellQuote(name)}`, submitLabel: msg('go', { name }),
      execute: () => refreshAfter(cluster.engine.del(`/volumes/${encodeURIComponent(name)}?scope=global`)),
    },
  }));
  const headings = [msg('name'), msg('state'), msg('size'), msg('primary'), msg('replicas'), msg('usedBy')];
  return <Table title={msg('title')} headings={headings} rows={rows.sort((a, b) => a.key.localeCompare(b.key))} note={msg('note')} />;
}
