// The view of a running lab: its services, its machines, their terminals and the tour.
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiClient } from '../api/client';
import { useForwardedPorts } from '../api/forwarded_ports';
import { Icon } from '../components/icon';
import { Cluster } from '../state/cluster';
import { formatTaskCount } from '../state/rows';
import { ImportImage } from './import_image';
import type { Lab, LabState } from './lab';
import { Machines } from './machines';
import { ConfirmButton } from './confirm_button';
import { Terminals, type TerminalInputs } from './terminals';
import { msg } from './messages';
import { lanSite } from './site';
import { Sites } from './sites';
import { Tour } from './tour/tour';

/**
 * Returns the lab's cluster as seen by one manager, which `panal ui` selects for each connection. A disconnected
 * manager still responds but has stale data, so the hook reconnects whenever a machine's network changes. It keeps the
 * old cluster until the new one has loaded.
 */
function useCluster(state: LabState): Cluster {
  const disconnected = state.nodes.filter((node) => !node.network).map((node) => node.name).join();
  const make = () => new Cluster(new ApiClient('/lab/engine'));
  const [shown, show] = useState(make);
  const first = useRef(disconnected);
  useEffect(() => {
    if (first.current === disconnected) return undefined;
    first.current = disconnected;
    const next = make();
    let isShown = false;
    const unsubscribe = next.info.subscribe((about) => {
      if (!about || isShown) return;
      isShown = true;
      show(next);
    });
    return () => {
      unsubscribe();
      if (!isShown) next.stop();
    };
  }, [disconnected]);
  useEffect(() => () => shown.stop(), [shown]);
  return shown;
}

function Running({ cluster }: { cluster: Cluster }) {
  const services = cluster.services.value;
  const published = (service: (typeof services)[number]) =>
    (service.ports ?? []).filter((port) => port.published && (port.protocol ?? 'tcp') === 'tcp').map((port) => port.published ?? 0);
  const open = useForwardedPorts(services.flatMap(published));
  return (
    <ul class="running" aria-label={msg('services')}>
      {services.map((service) => (
        <li key={service.id} class={`h${cluster.hue(service.id)}`}>
          <Icon of="run" /><span class="cut">{service.name}</span><span class="muted">{formatTaskCount(service)}</span>
          {published(service).map((port) => {
            const label = msg('port', { port: String(port) });
            return open.has(port) && (
              <a key={port} class="muted" href={`http://127.0.0.1:${open.get(port)}/`} target="_blank" rel="noreferrer" title={label} aria-label={label}>:{port}</a>
            );
          })}
        </li>
      ))}
    </ul>
  );
}

export function Workbench({ lab, state }: { lab: Lab; state: LabState }) {
  const cluster = useCluster(state);
  const [chosen, choose] = useState('');
  const [showsSites, setShowsSites] = useState(state.nodes.some((node) => node.site !== lanSite));
  const inputs = useRef<TerminalInputs>(new Map());
  const machine = state.nodes.find((node) => node.name === chosen) ?? state.nodes[0];
  const container = useRef<HTMLDivElement>(null);
  const type = (node: string, text: string) => {
    choose(node);
    container.current?.scrollIntoView({ block: 'nearest' }); // On phones, the terminal is below the tour.
    const input = inputs.current.get(node);
    if (typeof input === 'function') input(text);
    else inputs.current.set(node, text);
  };
  const error = lab.serverError.value || state.error;
  return (
    <div class="lab">
      <Tour lab={lab} cluster={cluster} type={type} />
      <section class="workbench" aria-label={msg('machines')}>
        <div class="lab-tools">
          <button type="button" class="button" data-key="lab-add" onClick={() => void lab.add()}>{msg('add')}</button>
          <button type="button" class="button" data-key="lab-sites" aria-expanded={showsSites} onClick={() => setShowsSites(!showsSites)}>{msg('sites')}</button>
          <ImportImage lab={lab} image={state.image} />
          <ConfirmButton label={msg('end')} prompt={msg('endSure')} onConfirm={() => void lab.down()} name="lab-down" />
          <Running cluster={cluster} />
        </div>
        {showsSites && <Sites lab={lab} sites={state.sites} machines={state.nodes} />}
        <Machines lab={lab} cluster={cluster} machines={state.nodes} sites={showsSites ? state.sites : null} chosen={machine?.name ?? ''} choose={choose} />
        <div class="terminals" ref={container}>
          {machine && <Terminals lab={lab} cluster={cluster} machines={state.nodes} machine={machine} inputs={inputs.current} />}
        </div>
        <p class="echo small">
          {error && <span class="bad" role="alert">{error}</span>}
          {!error && lab.command.value && <><span class="muted">{msg('lastClick')}</span> <code>{lab.command.value}</code></>}&nbsp;
        </p>
      </section>
    </div>
  );
}
