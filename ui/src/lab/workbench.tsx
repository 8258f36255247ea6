// The playground while it runs: its services, its machines with what runs on them, a terminal on each, and the tour.
import { useEffect, useRef, useState } from 'preact/hooks';
import { Engine } from '../api/client';
import { useWays } from '../api/forwarded_ports';
import { Icon } from '../components/icon';
import { Cluster } from '../state/cluster';
import { tallyOf } from '../state/rows';
import { Bring } from './import_image';
import type { Lab, LabLine } from './lab';
import { Machines } from './machines';
import { Sure } from './confirm_button';
import { Terminals, type Typist } from './terminals';
import { say } from './messages';
import { Tour } from './tour/tour';

/**
 * The cluster as one of its managers sees it. `panal ui` chooses the manager for each connection; one whose cable is pulled
 * still answers, but knows no news, so the cluster is asked anew. The old one stays until the new one has told all.
 */
function useCluster(line: LabLine): Cluster {
  const cut = line.nodes.filter((node) => !node.network).map((node) => node.name).join();
  const make = () => new Cluster(new Engine('/lab/engine'));
  const [shown, show] = useState(make);
  const first = useRef(cut);
  useEffect(() => {
    if (first.current === cut) return undefined;
    first.current = cut;
    const next = make();
    let isShown = false;
    const end = next.about.subscribe((about) => {
      if (!about || isShown) return;
      isShown = true;
      show(next);
    });
    return () => {
      end();
      if (!isShown) next.stop();
    };
  }, [cut]);
  useEffect(() => () => shown.stop(), [shown]);
  return shown;
}

function Running({ cluster }: { cluster: Cluster }) {
  const services = cluster.services.value;
  const published = (service: (typeof services)[number]) =>
    (service.ports ?? []).filter((port) => port.published && (port.protocol ?? 'tcp') === 'tcp').map((port) => port.published ?? 0);
  const open = useWays(services.flatMap(published));
  return (
    <ul class="running" aria-label={say('services')}>
      {services.map((service) => (
        <li key={service.id} class={`h${cluster.hue(service.id)}`}>
          <Icon of="run" /><span class="cut">{service.name}</span><span class="muted">{tallyOf(service)}</span>
          {published(service).map((port) => {
            const words = say('port', { port: String(port) });
            return open.has(port) && (
              <a key={port} class="muted" href={`http://127.0.0.1:${open.get(port)}/`} target="_blank" rel="noreferrer" title={words} aria-label={words}>:{port}</a>
            );
          })}
        </li>
      ))}
    </ul>
  );
}

export function Bench({ lab, line }: { lab: Lab; line: LabLine }) {
  const cluster = useCluster(line);
  const [chosen, choose] = useState('');
  const typist = useRef<Typist>(new Map());
  const machine = line.nodes.find((node) => node.name === chosen) ?? line.nodes[0];
  const place = useRef<HTMLDivElement>(null);
  const type = (node: string, text: string) => {
    choose(node);
    place.current?.scrollIntoView({ block: 'nearest' }); // on a phone it is below
    const typing = typist.current.get(node);
    if (typeof typing === 'function') typing(text);
    else typist.current.set(node, text);
  };
  const trouble = lab.refusal.value || line.error;
  return (
    <div class="lab">
      <Tour lab={lab} cluster={cluster} type={type} />
      <section class="bench" aria-label={say('machines')}>
        <div class="lab-tools">
          <button type="button" class="button" data-key="lab-add" onClick={() => void lab.add()}>{say('add')}</button>
          <Bring lab={lab} image={line.image} />
          <Sure label={say('end')} question={say('endSure')} onSure={() => void lab.down()} name="lab-down" />
          <Running cluster={cluster} />
        </div>
        <Machines lab={lab} cluster={cluster} machines={line.nodes} chosen={machine?.name ?? ''} choose={choose} />
        <div class="terminals" ref={place}>
          {machine && <Terminals lab={lab} cluster={cluster} machines={line.nodes} machine={machine} typist={typist.current} />}
        </div>
        <p class="echo small">
          {trouble && <span class="bad" role="alert">{trouble}</span>}
          {!trouble && lab.command.value && <><span class="muted">{say('lastClick')}</span> <code>{lab.command.value}</code></>}&nbsp;
        </p>
      </section>
    </div>
  );
}
