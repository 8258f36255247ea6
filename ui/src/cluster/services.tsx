// The rail beside the cluster: its services, with their ports as links that open.
import { isViewer } from '../api/session';
import { Icon } from '../components/icon';
import type { Shape } from '../state/cards';
import { useDesk } from '../state/view_state';
import { type ServiceRow, isJob, tallyOf } from '../state/rows';
import { speak } from '../text/messages';
import { PortLink, isLink } from './ports';
import { shapeWord } from './format';

const say = speak({
  title: ['Services', 'Servicios'],
  stack: ['Stack {stack}', 'Stack {stack}'],
  create: ['New service', 'Servicio nuevo'],
  none: ['No services are running yet.', 'Todavía no hay servicios en ejecución.'],
  tour: ['Take the guided tour', 'Hacer el recorrido guiado'],
  legend: ['Legend of task states', 'Leyenda de los estados de las tareas'],
  noMatch: ['No services match the filter.', 'Ningún servicio coincide con el filtro.'],
});

/** Services of a stack stand together, under its name; the rest before them. */
function inStacks(services: readonly ServiceRow[]): [stack: string, services: ServiceRow[]][] {
  const out = new Map<string, ServiceRow[]>([['', []]]);
  for (const service of services) out.set(service.stack ?? '', [...(out.get(service.stack ?? '') ?? []), service]);
  return [...out].filter(([, all]) => all.length);
}

function Line({ service }: { service: ServiceRow }) {
  const desk = useDesk();
  const { running = 0, wanted = 0 } = service;
  const ports = (service.ports ?? []).filter(isLink).slice(0, 2);
  return (
    <li class={`h${desk.cluster.hue(service.id)}`}>
      <button type="button" class="service" data-key={`service-${service.id}`} onClick={(event) => desk.open({ kind: 'service', id: service.id }, event)}>
        <Icon of="run" />
        <span class="cut" title={service.name}>{service.stack ? service.name.replace(`${service.stack}_`, '') : service.name}</span>
        <span class={`count ${running < wanted && !isJob(service.mode) && !running ? 'bad' : ''}`}>{tallyOf(service)}</span>
      </button>
      <span class="ports">{ports.map((port) => <PortLink key={port.published} service={service} port={port} />)}</span>
    </li>
  );
}

const shown: readonly Shape[] = ['run', 'start', 'prep', 'wait', 'fail', 'gone', 'lost'];

export function Services() {
  const desk = useDesk();
  const { cluster } = desk;
  const wanted = desk.filter.value.toLowerCase();
  const all = cluster.services.value;
  const matching = all.filter((service) => !wanted || `${service.name} ${service.image ?? ''}`.toLowerCase().includes(wanted));
  return (
    <div class="list">
      <div class="title">
        <h2>{say('title')} <span class="muted">{all.length || ''}</span></h2>
        {cluster.about.value?.swarm === 'manager' && !isViewer && (
          <button type="button" class="quiet" data-key="do-create" onClick={() => { desk.question.value = { kind: 'create', about: '', replicas: 1 }; }}>
            {say('create')}
          </button>
        )}
      </div>
      {all.length > 0 && !matching.length && <p class="muted">{say('noMatch')}</p>}
      {!all.length && <p class="muted">{say('none')}</p>}
      {!all.length && !isViewer && <a class="button first-step" href="#/playground">{say('tour')}</a>}
      {inStacks(matching).map(([stack, services]) => (
        <section key={stack}>
          {stack && <h3 class="muted small">{say('stack', { stack })}</h3>}
          <ul class="services">{services.map((service) => <Line key={service.id} service={service} />)}</ul>
        </section>
      ))}
      <ul class="legend" aria-label={say('legend')}>
        {shown.map((shape) => <li key={shape}><Icon of={shape} tone={shape === 'fail' ? 'bad' : ''} />{shapeWord(shape)}</li>)}
      </ul>
    </div>
  );
}
