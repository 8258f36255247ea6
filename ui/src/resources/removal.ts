// The confirmation for removing a volume, network, secret or config.
import type { Confirmation } from '../components/confirm_form';
import type { Cluster } from '../state/cluster';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { refreshAfter } from '../state/use_resource';
import type { ResourceKind } from './users';

const msg = defineMessages({
  volume: ["The volume's data on {node} will be permanently deleted.", 'Los datos del volumen en {node} se borrarán de forma permanente.'],
  elsewhere: ['This volume is on another node, and the web UI is connected to {me}. Run this command on {node}:', 'Este volumen está en otro nodo, y la interfaz está conectada a {me}. Ejecuta este comando en {node}:'],
  network: ['Containers will no longer be able to use this network.', 'Los contenedores ya no podrán usar esta red.'],
  secret: ['The secret will be permanently deleted.', 'El secreto se borrará de forma permanente.'],
  config: ['The config will be permanently deleted.', 'La configuración se borrará de forma permanente.'],
  go: ['Remove {name}', 'Borrar {name}'],
});

/** The built-in networks cannot be removed here. */
const builtIn = ['ingress', 'docker_gwbridge', 'bridge', 'host', 'none'];

export function removalOf(cluster: Cluster, kind: ResourceKind, id: string, name: string, node?: string): (Confirmation & { execute: () => Promise<unknown> }) | null {
  if (kind === 'network' && builtIn.includes(name)) return null;
  const me = cluster.info.value?.me;
  const isElsewhere = kind === 'volume' && node !== undefined && node !== me;
  const values = { node: cluster.nodeName(node ?? me), me: cluster.nodeName(me) };
  return {
    title: name, effects: [msg(isElsewhere ? 'elsewhere' : kind, values)], command: `panal ${kind} rm ${shellQuote(name)}`,
    ...(!isElsewhere && { submitLabel: msg('go', { name }) }), execute: () => refreshAfter(cluster.engine.del(`/${kind}s/${encodeURIComponent(id)}`)),
  };
}
