// The section of the node panel that lists the node's paths to other nodes.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Cluster } from '../state/cluster';
import type { NodeRow, PathProblem } from '../state/rows';
import { useViewState } from '../state/view_state';
import { defineMessages, formatNumber } from '../text/messages';

const msg = defineMessages({
  paths: ['Paths to other nodes', 'Rutas a otros nodos'],
  problem: ['{receiver} gets no packets on {port}/udp from {sender}.', '{receiver} no recibe paquetes de {sender} en {port}/udp.'],
  remedy: ['These nodes send each other no connections. Open the port between them.', 'Estos nodos no se envían conexiones. Abre el puerto entre ellos.'],
  direct: ['direct', 'directa'],
  relay: ['through {relay}', 'a través de {relay}'],
  none: ['no path', 'sin ruta'],
});

/** A path in the response of GET /panal/paths. */
export interface SwarmPath {
  FromID: string;
  To: string;
  Kind: 'direct' | 'relay' | 'none';
  Relay: string;
  Address: string;
  /** In nanoseconds. */
  RTT: number;
  MTU: number;
  Message: string;
}

export const describePathProblem = (cluster: Cluster, { receiver, sender, port }: PathProblem): string =>
  msg('problem', { receiver: cluster.nodeName(receiver), sender: cluster.nodeName(sender), port: String(port) });

function describePath(path: SwarmPath): string {
  const facts = [msg(path.Kind, { relay: path.Relay }), path.RTT && `${formatNumber(path.RTT / 1e6, 2)} ms`, path.MTU && `MTU ${path.MTU}`];
  return facts.filter(Boolean).join(', ');
}

export function NodePaths({ node }: { node: NodeRow }) {
  const { cluster } = useViewState();
  const paths = useSignal<readonly SwarmPath[]>([]);
  const state = cluster.paths.value;
  const isInSwarm = cluster.info.value?.swarm !== 'none';
  const seesPaths = cluster.rights.has('overview');
  useEffect(() => {
    paths.value = [];
    if (!seesPaths || !isInSwarm) return undefined;
    let isCurrent = true;
    // A daemon of an older release has no paths.
    void cluster.engine.get<{ Paths: SwarmPath[] }>(`/panal/paths?node=${encodeURIComponent(node.id)}`).then(({ Paths }) => {
      if (isCurrent) paths.value = Paths.filter((path) => path.FromID === node.id).sort((a, b) => a.To.localeCompare(b.To, 'en', { numeric: true }));
    }, () => undefined);
    return () => { isCurrent = false; };
  }, [node.id, state, isInSwarm, seesPaths]);

  const problems = (state.problems ?? []).filter(({ receiver, sender }) => receiver === node.id || sender === node.id);
  return (
    <>
      {problems.length > 0 && (
        <section class="reason">
          {problems.map((problem) => <p key={problem.receiver + problem.sender}>{describePathProblem(cluster, problem)}</p>)}
          <p class="muted">{msg('remedy')}</p>
        </section>
      )}
      {paths.value.length > 0 && (
        <section>
          <h3>{msg('paths')}</h3>
          <ul class="pairs">
            {paths.value.map((path) => (
              <li key={path.To} title={path.Message || path.Address}>
                <span>{path.To}</span>
                <span class={path.Kind === 'none' ? 'bad' : 'muted'}>{describePath(path)}</span>
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}
