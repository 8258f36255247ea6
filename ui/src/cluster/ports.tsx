// Renders published ports as links.
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { isServedByDaemon, isViewer } from '../api/session';
import { type ForwardedPorts, isLabAddress, useForwardedPorts } from '../api/forwarded_ports';
import { isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { type PortRow, type ServiceRow, privateSwarmAddress } from '../state/rows';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  port: ['Port {port}, opens in a new tab', 'Puerto {port}, se abre en otra pestaña'],
});

export const isLink = (port: PortRow): boolean => Boolean(port.published) && (port.protocol ?? 'tcp') === 'tcp';

const ForwardedPortsContext = createContext<ForwardedPorts>(new Map());

/** Provides the lab's forwarded ports to every PortLink below it. */
export function ForwardedPortsProvider({ children }: { children: preact.ComponentChildren }) {
  const { cluster } = useViewState();
  const isLab = !isViewer && !isServedByDaemon && cluster.nodes.value.some((node) => node.id === cluster.info.value?.me && isLabAddress(node.address ?? ''));
  const ports = isLab ? cluster.services.value.flatMap((service) => (service.ports ?? []).filter(isLink).map((port) => port.published ?? 0)) : [];
  return <ForwardedPortsContext.Provider value={useForwardedPorts(ports, true)}>{children}</ForwardedPortsContext.Provider>;
}

/** The browser has reached the connected node under the page's own host name, unless `panal ui` is in between. */
function hostOf(cluster: Cluster, node: string | undefined): string {
  void cluster.nodes.value;
  const { address } = cluster.node(node ?? cluster.info.value?.me) ?? {};
  const isUsable = address && address !== '0.0.0.0' && address !== privateSwarmAddress && !(isServedByDaemon && cluster.isLocal(node));
  return isUsable ? address : location.hostname.replace(/[[\]]/g, '');
}

/** Without `text`, the link shows its host and port. */
export function AddressLink({ node, port, text }: { node: string | undefined; port: PortRow; text?: string | undefined }) {
  const { cluster } = useViewState();
  const localPort = useContext(ForwardedPortsContext).get(port.published ?? 0);
  const host = localPort ? '127.0.0.1' : hostOf(cluster, node);
  if (isViewer && isLabAddress(host)) return null; // Viewers cannot reach the lab.
  const isSecure = [port.published, port.target].some((item) => item === 443 || item === 8443);
  const address = `${host.includes(':') ? `[${host}]` : host}:${localPort ?? port.published}`;
  const label = msg('port', { port: String(port.published) });
  return <a class="port" href={`${isSecure ? 'https' : 'http'}://${address}/`} target="_blank" rel="noreferrer" title={label} aria-label={label}>{text ?? address}</a>;
}

/** An ingress port is reachable on the connected node. A host port is reachable only on a node that runs a task. */
export function PortLink({ service, port, showHost }: { service: ServiceRow; port: PortRow; showHost?: boolean }) {
  const { cluster } = useViewState();
  if (!isLink(port)) return null;
  const task = port.mode === 'host' ? cluster.tasksOf(service.id).find((item) => item.state === 'running' && isResponding(cluster.node(item.node))) : undefined;
  return <AddressLink node={task?.node} port={port} text={showHost ? undefined : `:${port.published}`} />;
}
