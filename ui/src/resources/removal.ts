// Taking a volume, network, secret or config away, and what is said before.
import type { Asked } from '../components/confirm_form';
import type { Cluster } from '../state/cluster';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { changed } from './use_resource_list';
import type { Kind } from './users';

const say = speak({
  volume: ["The volume's data on {node} will be permanently deleted.", 'Los datos del volumen en {node} se borrarán de forma permanente.'],
  elsewhere: ['This volume is on another node, and the web UI is connected to {me}. Run this command on {node}:', 'Este volumen está en otro nodo, y la interfaz está conectada a {me}. Ejecuta este comando en {node}:'],
  network: ['Containers will no longer be able to use this network.', 'Los contenedores ya no podrán usar esta red.'],
  secret: ['The secret will be permanently deleted.', 'El secreto se borrará de forma permanente.'],
  config: ['The config will be permanently deleted.', 'La configuración se borrará de forma permanente.'],
  go: ['Remove {name}', 'Borrar {name}'],
});

/** They belong to the engine, or to all published ports. */
const builtIn = ['ingress', 'docker_gwbridge', 'bridge', 'host', 'none'];

export function removalOf(cluster: Cluster, kind: Kind, id: string, name: string, node?: string): (Asked & { carryOut: () => Promise<unknown> }) | null {
  if (kind === 'network' && builtIn.includes(name)) return null;
  const me = cluster.about.value?.me;
  const isElsewhere = kind === 'volume' && node !== undefined && node !== me;
  const words = { node: cluster.nodeName(node ?? me), me: cluster.nodeName(me) };
  return {
    title: name, what: [say(isElsewhere ? 'elsewhere' : kind, words)], command: `docker ${kind} rm ${quoted(name)}`,
    ...(!isElsewhere && { go: say('go', { name }) }), carryOut: () => changed(cluster.engine.del(`/${kind}s/${encodeURIComponent(id)}`)),
  };
}
