// The sidebar panel for a network. While it is open, the cluster view highlights the attached tasks.
import { isViewer } from '../api/session';
import { Command } from '../components/command';
import { Icon } from '../components/icon';
import { useViewState } from '../state/view_state';
import { type NetworkRow, usesNetwork, formatTaskCount } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  driver: ['Driver', 'Controlador'],
  subnet: ['Subnet', 'Subred'],
  services: ['Attached services', 'Servicios conectados'],
  none: ['None.', 'Ninguno.'],
  ingress: ['The ingress network routes traffic from published ports on every node to the tasks.', 'La red ingress lleva el tráfico de los puertos publicados en cada nodo hasta las tareas.'],
  more: ['Show all details in a terminal', 'Ver todos los detalles en una terminal'],
});

export function NetworkPanel({ network }: { network: NetworkRow }) {
  const view = useViewState();
  const { cluster } = view;
  const services = cluster.services.value.filter((service) => usesNetwork(service, network));
  const facts = [[msg('driver'), network.driver], [msg('subnet'), network.subnet]].filter(([, value]) => value);
  return (
    <div class="detail">
      <h2 tabIndex={-1}><span>{network.name}</span></h2>
      {network.ingress && <p class="muted">{msg('ingress')}</p>}
      <dl class="stats two">{facts.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
      <section>
        <h3>{msg('services')} <span class="muted">{services.length}</span></h3>
        {!services.length && <p class="muted">{msg('none')}</p>}
        <ul class="services">
          {services.map((service) => (
            <li key={service.id} class={`h${cluster.hue(service.id)}`}>
              <button type="button" class="service" onClick={() => view.open({ kind: 'service', id: service.id })}>
                <Icon of="run" /><span class="cut">{service.name}</span><span class="count">{formatTaskCount(service)}</span>
              </button>
            </li>
          ))}
        </ul>
      </section>
      {!isViewer && (
        <section>
          <h3>{msg('more')}</h3>
          <Command line={`panal network inspect ${shellQuote(network.name)}`} />
        </section>
      )}
    </div>
  );
}
