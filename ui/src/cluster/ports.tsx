// Published ports as links that open.
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { isViewer } from '../api/session';
import { type Ways, isOfPlayground, useWays } from '../api/forwarded_ports';
import { answers } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import type { PortRow, ServiceRow } from '../state/rows';
import { speak } from '../text/messages';

const say = speak({
  port: ['Port {port}, opens in a new tab', 'Puerto {port}, se abre en otra pestaña'],
});

export const isLink = (port: PortRow): boolean => Boolean(port.published) && (port.protocol ?? 'tcp') === 'tcp';

const WaysContext = createContext<Ways>(new Map());

/** Around everything that has links to ports. */
export function PortWays({ children }: { children: preact.ComponentChildren }) {
  const { cluster } = useDesk();
  const isLab = !isViewer && cluster.nodes.value.some((node) => node.id === cluster.about.value?.me && isOfPlayground(node.address ?? ''));
  const ports = isLab ? cluster.services.value.flatMap((service) => (service.ports ?? []).filter(isLink).map((port) => port.published ?? 0)) : [];
  return <WaysContext.Provider value={useWays(ports, true)}>{children}</WaysContext.Provider>;
}

/** The mesh answers at the node that we are connected with, as at every other; a port of the node itself only where a task runs. */
function hostOf(cluster: Cluster, service: ServiceRow, port: PortRow): string {
  void cluster.nodes.value;
  const task = port.mode === 'host' && cluster.tasksOf(service.id).find((one) => one.state === 'running' && answers(cluster.node(one.node)));
  const { address } = cluster.node(task ? task.node : cluster.about.value?.me) ?? {};
  return address && address !== '0.0.0.0' ? address : location.hostname;
}

export function PortLink({ service, port, isWhole }: { service: ServiceRow; port: PortRow; isWhole?: boolean }) {
  const { cluster } = useDesk();
  const here = useContext(WaysContext).get(port.published ?? 0);
  if (!isLink(port)) return null;
  const host = here ? '127.0.0.1' : hostOf(cluster, service, port);
  if (isViewer && isOfPlayground(host)) return null; // nobody else reaches it
  const isSecure = [port.published, port.target].some((one) => one === 443 || one === 8443);
  const place = `${host.includes(':') ? `[${host}]` : host}:${here ?? port.published}`;
  const words = say('port', { port: String(port.published) });
  return (
    <a class="port" href={`${isSecure ? 'https' : 'http'}://${place}/`} target="_blank" rel="noreferrer" title={words} aria-label={words}>
      {isWhole ? place : `:${port.published}`}
    </a>
  );
}
