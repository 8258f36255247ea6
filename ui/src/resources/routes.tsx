// The routes of the HTTP ingress: a table for the Resources tab, and a section for the service panel.
import { type ForwardedPorts, isLabAddress, useForwardedPorts } from '../api/forwarded_ports';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type Row, Table } from './table';
import { useResourceList } from './use_resource_list';

const msg = defineMessages({
  title: ['HTTP routes', 'Rutas HTTP'],
  route: ['Route', 'Ruta'],
  service: ['Service', 'Servicio'],
  tasks: ['Tasks', 'Tareas'],
  nodes: ['Nodes', 'Nodos'],
  certificate: ['Certificate', 'Certificado'],
  of: ['{a} of {b}', '{a} de {b}'],
  internal: ['Internal CA', 'CA interna'],
  acme: ['ACME', 'ACME'],
  secret: ['Secret', 'Secreto'],
  imported: ['Imported', 'Importado'],
  swarm: ['From the swarm', 'Del swarm'],
  pending: ['Pending', 'Pendiente'],
  off: ['None', 'Ninguno'],
  expires: ['expires {date}', 'caduca el {date}'],
  certificateError: ['Certificate: {error}', 'Certificado: {error}'],
  proxyError: ['Proxy on {node}: {error}', 'Proxy en {node}: {error}'],
});

export interface HttpRoute {
  Host: string;
  Path: string;
  Port?: number;
  Label: string;
  Service: string;
  ServiceID: string;
  Tasks: number;
  ServingNodes: number;
  ExpectedNodes: number;
  Certificate: 'internal' | 'acme' | 'secret' | 'imported' | 'swarm' | 'pending' | 'off';
  Expires: string;
  Error: string;
  CertificateError: string;
}

/** The response of GET /panal/ingress. */
export interface IngressReport {
  Routes: HttpRoute[];
  ProxyErrors: { Node: string; Error: string }[];
}

/** Proxies and certificates change without a cluster event, so the report is polled while it has routes. */
const pollMs = 5000;
const httpPort = 80;
const withRoutes = (report: IngressReport): IngressReport[] => (report.Routes.length ? [report] : []);

function useRoutes() {
  const { cluster } = useViewState();
  const [report] = useResourceList('/panal/ingress', useViewState().cluster.rights.has('overview'), pollMs, withRoutes).rows;
  const isLab = cluster.nodes.value.some((node) => node.id === cluster.info.value?.me && isLabAddress(node.address ?? ''));
  const forwarded = useForwardedPorts(report && isLab ? [httpPort] : [], true);
  return { routes: report?.Routes ?? [], proxyErrors: report?.ProxyErrors ?? [], forwarded };
}

const nameOf = ({ Host, Port, Path, Label }: HttpRoute): string => (Host ? Host + (Port ? `:${Port}` : '') + (Path === '/' ? '' : Path) : Label);

/** In a lab, `panal ui` forwards port 80, and maps HOST.lab.localhost to HOST. */
function urlOf({ Host, Port, Path, Certificate }: HttpRoute, forwarded: ForwardedPorts): string {
  if (Port) return `${Certificate === 'off' ? 'http' : 'https'}://${Host}:${Port}${Path}`;
  const localPort = forwarded.get(httpPort);
  if (localPort) return `http://${/(^|\.)localhost$/.test(Host) ? Host : `${Host}.lab.localhost`}:${localPort}${Path}`;
  return `${['acme', 'secret', 'imported'].includes(Certificate) ? 'https' : 'http'}://${Host}${Path}`;
}

function RouteName({ route, forwarded }: { route: HttpRoute; forwarded: ForwardedPorts }) {
  const isLink = route.Host !== '' && !route.Host.startsWith('*');
  return (
    <div>
      {isLink ? <a href={urlOf(route, forwarded)} target="_blank" rel="noreferrer">{nameOf(route)}</a> : nameOf(route)}
      {route.Error && <div class="bad small">{route.Error}</div>}
      {route.CertificateError && <div class="bad small">{msg('certificateError', { error: route.CertificateError })}</div>}
    </div>
  );
}

const keyOf = (route: HttpRoute): string => [route.Service, route.Label, route.Host, route.Port, route.Path].join(' ');

/** Renders nothing unless there are routes. */
export function RouteTable() {
  const { routes, proxyErrors, forwarded } = useRoutes();
  if (!routes.length) return null;
  const rows = routes.map((route): Row => ({
    key: keyOf(route),
    text: `${nameOf(route)} ${route.Service}`,
    cells: [
      <RouteName route={route} forwarded={forwarded} />,
      route.Service,
      route.Tasks,
      <span class={route.ServingNodes < route.ExpectedNodes ? 'whole bad' : 'whole'}>{msg('of', { a: route.ServingNodes, b: route.ExpectedNodes })}</span>,
      <div>{msg(route.Certificate)} <span class="muted">{route.Expires && msg('expires', { date: route.Expires.slice(0, 10) })}</span></div>,
    ],
  }));
  return (
    <Table title={msg('title')} headings={[msg('route'), msg('service'), msg('tasks'), msg('nodes'), msg('certificate')]} rows={rows} isWide>
      {proxyErrors.map(({ Node, Error: error }) => <p key={Node} class="bad small">{msg('proxyError', { node: Node, error })}</p>)}
    </Table>
  );
}

export function ServiceRoutes({ serviceId }: { serviceId: string }) {
  const { routes, forwarded } = useRoutes();
  const own = routes.filter((route) => route.ServiceID === serviceId);
  if (!own.length) return null;
  return (
    <section>
      <h3>{msg('title')}</h3>
      <ul class="pairs">{own.map((route) => <li key={keyOf(route)}><RouteName route={route} forwarded={forwarded} /><span class="muted">{msg(route.Certificate)}</span></li>)}</ul>
    </section>
  );
}
