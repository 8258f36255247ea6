// One network beside the cluster, in which the tasks on it keep their colour.
import { isViewer } from '../api/session';
import { Command } from '../components/command';
import { Icon } from '../components/icon';
import { useDesk } from '../state/view_state';
import { type NetworkRow, isOn, tallyOf } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';

const say = speak({
  driver: ['Driver', 'Controlador'],
  subnet: ['Subnet', 'Subred'],
  services: ['Attached services', 'Servicios conectados'],
  none: ['None.', 'Ninguno.'],
  ingress: ['The ingress network routes traffic from published ports on every node to the tasks.', 'La red ingress lleva el tráfico de los puertos publicados en cada nodo hasta las tareas.'],
  more: ['Show all details in a terminal', 'Ver todos los detalles en una terminal'],
});

export function NetworkPanel({ network }: { network: NetworkRow }) {
  const desk = useDesk();
  const { cluster } = desk;
  const services = cluster.services.value.filter((service) => isOn(service, network));
  const facts = [[say('driver'), network.driver], [say('subnet'), network.subnet]].filter(([, value]) => value);
  return (
    <div class="detail">
      <h2 tabIndex={-1}><span>{network.name}</span></h2>
      {network.ingress && <p class="muted">{say('ingress')}</p>}
      <dl class="figures two">{facts.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
      <section>
        <h3>{say('services')} <span class="muted">{services.length}</span></h3>
        {!services.length && <p class="muted">{say('none')}</p>}
        <ul class="services">
          {services.map((service) => (
            <li key={service.id} class={`h${cluster.hue(service.id)}`}>
              <button type="button" class="service" onClick={() => desk.open({ kind: 'service', id: service.id })}>
                <Icon of="run" /><span class="cut">{service.name}</span><span class="count">{tallyOf(service)}</span>
              </button>
            </li>
          ))}
        </ul>
      </section>
      {!isViewer && (
        <section>
          <h3>{say('more')}</h3>
          <Command line={`docker network inspect ${quoted(network.name)}`} />
        </section>
      )}
    </div>
  );
}
