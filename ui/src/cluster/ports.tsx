// Renders published ports as links.
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { isViewer } from '../api/session';
import { type ForwardedPorts, isLabAddress, useForwardedPorts } from '../api/forwarded_ports';
import { isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import type { PortRow, ServiceRow } from '../state/rows';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  port: ['Port {port}, opens in a new tab', 'Puerto {port}, se abre en otra pestaña'],
});

export const isLink = (port: PortRow): boolean => Boolean(port.published) && (port.protocol ?? 'tcp') === 'tcp';

const ForwardedPortsContext = createContext<ForwardedPorts>(new Map());

/** Provides the lab's forwarded ports to every PortLink below it. */
export function ForwardedPortsProvider({ children }: { children: preact.ComponentChildren }) {
  const { cluster } = useViewState();
  const isLab = !isViewer && cluster.nodes.value.some((node) => node.id === cluster.info.value?.me && isLabAddress(node.address ?? ''));
  const ports = isLab ? cluster.services.value.flatMap((service) => (service.ports ?? []).filter(isLink).map((port) => port.published ?? 0)) : [];
  return <ForwardedPortsContext.Provider value={useForwardedPorts(ports, true)}>{children}</ForwardedPortsContext.Provider>;
}

/** An ingress port is reachable on the connected node. A host port is reachable only on a node that runs a task. */
function hostOf(cluster: Cluster, service: ServiceRow, port: PortRow): string {
  void cluster.nodes.value;
  const task = port.mode === 'host' && cluster.tasksOf(service.id).find((item) => item.state === 'running' && isResponding(cluster.node(item.node)));
  const { address } = cluster.node(task ? task.node : cluster.info.value?.me) ?? {};
  return address && address !== '0.0.0.0' ? address : location.hostname;
}

export function PortLink({ service, port, showHost }: { service: ServiceRow; port: PortRow; showHost?: boolean }) {
  const { cluster } = useViewState();
  const localPort = useContext(ForwardedPortsContext).get(port.published ?? 0);
  if (!isLink(port)) return null;
  const host = localPort ? '127.0.0.1' : hostOf(cluster, service, port);
  if (isViewer && isLabAddress(host)) return null; // Viewers cannot reach the lab.
  const isSecure = [port.published, port.target].some((item) => item === 443 || item === 8443);
  const address = `${host.includes(':') ? `[${host}]` : host}:${localPort ?? port.published}`;
  const label = msg('port', { port: String(port.published) });
  return (
    <a class="port" href={`${isSecure ? 'https' : 'http'}://${address}/`} target="_blank" rel="noreferrer" title={label} aria-label={label}>
      {showHost ? address : `:${port.published}`}
    </a>
  );
}
