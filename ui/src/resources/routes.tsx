// The routes of the HTTP ingress: the Sites page, a section for a service, and the links of a project.
import { type ForwardedPorts, isLabAddress, useForwardedPorts } from '../api/forwarded_ports';
import { isServedByDaemon } from '../api/session';
import { StateBadge, severityOf } from '../cluster/state_badge';
import { Command } from '../components/command';
import { FilterField, LoadState, Page } from '../components/page';
import { hrefOf } from '../state/addresses';
import { type WorkloadState, needsAttention } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type Row, Table } from '../components/table';
import { useResource } from '../state/use_resource';

const msg = defineMessages({
  title: ['HTTP routes', 'Rutas HTTP'],
  sites: ['Sites', 'Sitios'],
  none: ['No sites yet. To give a service a host name with HTTPS, add this label to it in its Compose file:', 'Todavía no hay sitios. Para dar a un servicio un nombre de host con HTTPS, agrégale esta etiqueta en su archivo Compose:'],
  untrusted: ['Browsers do not trust the internal CA. For trusted certificates, run:', 'Los navegadores no confían en la CA interna. Para obtener certificados de confianza, ejecuta:'],
  state: ['State', 'Estado'],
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

/** Proxies and certificates change without a cluster event. */
const pollMs = 5000;
const httpPort = 80;

export function useRoutes(refreshMs = 60_000) {
  const { cluster } = useViewState();
  const report = useResource<IngressReport>(cluster.rights.has('overview') && '/panal/ingress', { pollMs: refreshMs });
  const { Routes: routes = [], ProxyErrors: proxyErrors = [] } = report.value ?? {};
  const isLab = !isServedByDaemon && cluster.nodes.value.some((node) => node.id === cluster.info.value?.me && isLabAddress(node.address ?? ''));
  const forwarded = useForwardedPorts(routes.length && isLab ? [httpPort] : [], true);
  return { report, routes, proxyErrors, forwarded };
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

export function SitesPage() {
  const { cluster } = useViewState();
  const { report, routes, proxyErrors, forwarded } = useRoutes(pollMs);
  const sites = cluster.status.report.value?.Sites ?? [];
  const rows = routes.map((route): Row => {
    const name = nameOf(route);
    const site = sites.find(({ Route, Workload }) => Route === name && Workload === route.Service) ?? sites.find(({ Route }) => Route === name);
    return {
      key: keyOf(route),
      text: `${name} ${route.Service}`,
      order: [name, severityOf(site?.State ?? 'unknown'), route.Service, route.Tasks, route.ServingNodes, route.Expires],
      cells: [
        <RouteName route={route} forwarded={forwarded} />,
        site && <StateBadge state={site.State} message={route.Error ? '' : site.Message} />,
        route.ServiceID ? <a href={hrefOf('services', route.ServiceID)}>{route.Service}</a> : route.Service,
        route.Tasks,
        <span class={route.ServingNodes < route.ExpectedNodes ? 'whole bad' : 'whole'}>{msg('of', { a: route.ServingNodes, b: route.ExpectedNodes })}</span>,
        <div>{msg(route.Certificate)} <span class="muted">{route.Expires && msg('expires', { date: route.Expires.slice(0, 10) })}</span></div>,
      ],
    };
  });
  const empty = report.value ? <div class="narrow"><p>{msg('none')}</p><Command line="panal.ingress: app.example.org" /></div> : '';
  return (
    <Page title={msg('sites')} actions={<FilterField />}>
      <div class="page-body">
        <Table title={msg('title')} headings={[msg('route'), msg('state'), msg('service'), msg('tasks'), msg('nodes'), msg('certificate')]} rows={rows} empty={empty}>
          <LoadState of={report} />
          {proxyErrors.map(({ Node, Error: error }) => <p key={Node} class="bad small">{msg('proxyError', { node: Node, error })}</p>)}
        </Table>
        {cluster.rights.has('admin') && routes.some(({ Certificate }) => Certificate === 'internal') && (
          <section class="narrow"><p class="muted">{msg('untrusted')}</p><Command line="panal ingress acme --email ADDRESS --accept-terms" /></section>
        )}
      </div>
    </Page>
  );
}

interface SiteLinksProps {
  sites: readonly { Route: string; State: WorkloadState }[];
  routes: ReturnType<typeof useRoutes>;
  max?: number;
}

/** A user with stacks cannot list the routes, and gets links that assume HTTPS. */
export function SiteLinks({ sites, routes: { routes, forwarded }, max = 6 }: SiteLinksProps) {
  const links = sites.slice(0, max).map(({ Route, State }, i) => {
    const route = routes.find((item) => nameOf(item) === Route);
    const href = /^[\w.-]+(:\d+)?(\/\S*)?$/.test(Route) && (route ? route.Host && urlOf(route, forwarded) : `https://${Route}`);
    const tone = needsAttention(State) ? 'bad' : '';
    return href ? <a key={i} class={tone} href={href} target="_blank" rel="noreferrer">{Route}</a> : <span key={i} class={tone}>{Route}</span>;
  });
  return <>{links}{sites.length > max && <span class="muted">+{sites.length - max}</span>}</>;
}

export function ServiceRoutes({ serviceId }: { serviceId: string }) {
  const { routes, forwarded } = useRoutes(pollMs);
  const own = routes.filter((route) => route.ServiceID === serviceId);
  if (!own.length) return null;
  return (
    <section>
      <h3>{msg('title')}</h3>
      <ul class="pairs">{own.map((route) => <li key={keyOf(route)}><RouteName route={route} forwarded={forwarded} /><span class="muted">{msg(route.Certificate)}</span></li>)}</ul>
    </section>
  );
}
