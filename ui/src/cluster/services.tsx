// The list of services in the sidebar, with links to their published ports.
import { useComputed } from '@preact/signals';
import { isServedByDaemon, isViewer } from '../api/session';
import { Icon } from '../components/icon';
import type { Shape } from '../state/rows';
import { useViewState } from '../state/view_state';
import { type ServiceRow, formatTaskCount } from '../state/rows';
import { needsAttention } from '../state/verdict';
import { defineMessages } from '../text/messages';
import { PortLink, isLink } from './ports';
import { shapeLabel } from './format';
import { serviceOf, verdictsOf } from './verdicts';

const msg = defineMessages({
  title: ['Services', 'Servicios'],
  stack: ['Stack {stack}', 'Stack {stack}'],
  project: ['Project {stack}', 'Proyecto {stack}'],
  create: ['New service', 'Servicio nuevo'],
  none: ['No services are running yet.', 'Todavía no hay servicios en ejecución.'],
  tour: ['Take the guided tour', 'Hacer el recorrido guiado'],
  legend: ['Legend of task states', 'Leyenda de los estados de las tareas'],
  noMatch: ['No services match the filter.', 'Ningún servicio coincide con el filtro.'],
});

/** Groups services by stack. Services without a stack come first. */
function groupByStack(services: readonly ServiceRow[]): [stack: string, services: ServiceRow[]][] {
  const out = new Map<string, ServiceRow[]>([['', []]]);
  for (const service of services) out.set(service.stack ?? '', [...(out.get(service.stack ?? '') ?? []), service]);
  return [...out].filter(([, all]) => all.length);
}

function Line({ service, isBroken }: { service: ServiceRow; isBroken: boolean }) {
  const view = useViewState();
  const ports = (service.ports ?? []).filter(isLink).slice(0, 2);
  return (
    <li class={`h${view.cluster.hue(service.id)}`}>
      <button type="button" class="service" data-key={`service-${service.id}`} onClick={(event) => view.open({ kind: 'service', id: service.id }, event)}>
        <Icon of={isBroken ? 'fail' : 'run'} tone={isBroken ? 'bad' : ''} />
        <span class="cut" title={service.name}>{service.stack ? service.name.replace(`${service.stack}_`, '') : service.name}</span>
        <span class={`count ${isBroken ? 'bad' : ''}`}>{formatTaskCount(service)}</span>
      </button>
      <span class="ports">{ports.map((port) => <PortLink key={port.published} service={service} port={port} />)}</span>
    </li>
  );
}

const legendShapes: readonly Shape[] = ['run', 'start', 'prep', 'wait', 'fail', 'gone', 'lost'];

export function Services() {
  const view = useViewState();
  const { cluster } = view;
  const filter = view.filter.value.toLowerCase();
  const all = cluster.services.value;
  // A string, so that the list is rendered again only when the set changes.
  const brokenIds = useComputed(() => verdictsOf(cluster).filter(({ State }) => needsAttention(State)).map((verdict) => serviceOf(cluster, verdict)).join('\n'));
  const broken = new Set(brokenIds.value.split('\n'));
  const matching = all.filter((service) => !filter || `${service.name} ${service.image ?? ''}`.toLowerCase().includes(filter));
  return (
    <div class="list">
      <div class="title">
        <h2>{msg('title')} <span class="muted">{all.length || ''}</span></h2>
        {cluster.info.value?.swarm === 'manager' && cluster.rights.has('admin') && (
          <button type="button" class="quiet" data-key="do-create" onClick={() => { view.action.value = { kind: 'create', target: '', replicas: 1 }; }}>
            {msg('create')}
          </button>
        )}
      </div>
      {all.length > 0 && !matching.length && <p class="muted">{msg('noMatch')}</p>}
      {!all.length && <p class="muted">{msg('none')}</p>}
      {!all.length && !isViewer && !isServedByDaemon && <a class="button first-step" href="#/playground">{msg('tour')}</a>}
      {groupByStack(matching).map(([stack, services]) => (
        <section key={stack}>
          {stack && <h3 class="muted small">{msg(services[0]?.mode === 'container' ? 'project' : 'stack', { stack })}</h3>}
          <ul class="services">{services.map((service) => <Line key={service.id} service={service} isBroken={broken.has(service.id)} />)}</ul>
        </section>
      ))}
      <ul class="legend" aria-label={msg('legend')}>
        {legendShapes.map((shape) => <li key={shape}><Icon of={shape} tone={shape === 'fail' ? 'bad' : ''} />{shapeLabel(shape)}</li>)}
      </ul>
    </div>
  );
}
