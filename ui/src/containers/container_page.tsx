// The page of a container on any node.
import { useState } from 'preact/hooks';
import { navigate } from '../app/router';
import { StateBadge } from '../cluster/state_badge';
import { Ago } from '../components/age';
import { ConfirmForm } from '../components/confirm_form';
import { Facts, LoadState, NotFound, Page, Tabs, tabsOf } from '../components/page';
import type { Scope } from '../history/history_api';
import { Timeline } from '../history/timeline';
import { UsagePlots } from '../history/usage';
import { Environment } from '../service/environment';
import { Log } from '../service/log';
import { Shell } from '../service/shell';
import { hrefOf, projectKey } from '../state/addresses';
import type { NodeRow } from '../state/rows';
import { refreshAfter, useResource } from '../state/use_resource';
import { needsAttention } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { formatMemory } from '../text/sizes';
import { ContainerPorts, labels } from './container_list';
import { useNetworkUsers } from './network_users';

const msg = defineMessages({
  containers: ['Containers', 'Contenedores'],
  overview: ['Overview', 'Resumen'],
  logs: ['Logs', 'Logs'],
  terminal: ['Terminal', 'Terminal'],
  usage: ['Usage', 'Uso'],
  events: ['Events', 'Eventos'],
  terminalIn: ['Terminal in {name}', 'Terminal en {name}'],
  notRunning: ['A terminal needs a running container.', 'Una terminal necesita un contenedor en ejecución.'],
  image: ['Image', 'Imagen'],
  command: ['Command', 'Comando'],
  started: ['Started', 'Inicio'],
  finished: ['Ended', 'Fin'],
  exit: ['exit code {code}', 'código de salida {code}'],
  outOfMemory: ['out of memory', 'sin memoria'],
  restarts: ['Restarts', 'Reinicios'],
  policy: ['{n} (policy: {policy})', '{n} (política: {policy})'],
  health: ['Last health check', 'Último control de salud'],
  passed: ['passed', 'superado'],
  ports: ['Ports', 'Puertos'],
  mounts: ['Mounts', 'Montajes'],
  readOnly: ['read-only', 'solo lectura'],
  networks: ['Networks', 'Redes'],
  limit: ['Memory limit', 'Límite de memoria'],
  environment: ['Environment', 'Entorno'],
  start: ['Start', 'Iniciar'],
  stop: ['Stop', 'Detener'],
  restart: ['Restart', 'Reiniciar'],
  rm: ['Remove', 'Borrar'],
  startEffect: ['The container will start.', 'El contenedor se iniciará.'],
  stopEffect: ['The container will stop. Its files are kept.', 'El contenedor se detendrá. Sus archivos se conservan.'],
  restartEffect: ['The container will be briefly unavailable.', 'El contenedor no estará disponible por un momento.'],
  stopSharers: ['These use its network, and will have none: {names}.', 'Estos usan su red, y se quedarán sin ella: {names}.'],
  restartSharers: [
    'These use its network, and will lose it until they restart too: {names}. Those with a restart policy do so by themselves.',
    'Estos usan su red, y la perderán hasta que también se reinicien: {names}. Los que tienen política de reinicio lo hacen solos.',
  ],
  rmEffect: ['The container will be removed, along with any data that is not in a volume.', 'El contenedor se borrará, junto con los datos que no estén en un volumen.'],
});

interface Inspected {
  Id: string;
  Name: string;
  Path: string;
  Args: string[] | null;
  RestartCount: number;
  State: {
    Running: boolean; OOMKilled: boolean; ExitCode: number; Error: string; StartedAt: string; FinishedAt: string;
    Health?: { Log: { End: string; ExitCode: number; Output: string }[] | null };
  };
  Config: { Image: string; Env: string[] | null; Labels: Record<string, string> | null };
  HostConfig: { Memory?: number; RestartPolicy?: { Name: string } };
  Mounts: { Type: string; Name?: string; Source: string; Destination: string; RW: boolean }[];
  NetworkSettings: { Ports: Record<string, { HostIp: string; HostPort: string }[] | null> | null; Networks: Record<string, { IPAddress: string }> | null };
}

function Overview({ container, node }: { container: Inspected; node: NodeRow }) {
  const { rights } = useViewState().cluster;
  const { State: state, Config, HostConfig, NetworkSettings: network } = container;
  const Ports = Object.entries(network.Ports ?? {}).flatMap(([key, bindings]) => (bindings ?? []).map(({ HostIp, HostPort }) => (
    { IP: HostIp, PublicPort: Number(HostPort), PrivatePort: parseInt(key, 10), Type: key.split('/')[1] ?? 'tcp' }
  )));
  const check = state.Health?.Log?.at(-1);
  const [started, finished] = [secondsOf(state.StartedAt), secondsOf(state.FinishedAt)];
  const ending = [msg('exit', { code: String(state.ExitCode) }), state.OOMKilled && msg('outOfMemory'), state.Error].filter(Boolean).join(', ');
  const mounts = container.Mounts.map(({ Type, Name = '', Source, Destination, RW }) => (
    <div key={Destination}>
      <code>{Type === 'volume' && rights.has('admin') ? <a href={hrefOf('storage', 'volumes', node.id, Name)}>{Name}</a> : Name || Source || Type} → {Destination}</code>
      {!RW && <span class="muted"> {msg('readOnly')}</span>}
    </div>
  ));
  return (
    <Facts
      of={[
        [msg('image'), <code>{Config.Image}</code>],
        [msg('command'), container.Path && <code>{[container.Path, ...container.Args ?? []].map(shellQuote).join(' ')}</code>],
        [msg('started'), started > 0 && <Ago since={started} />],
        [msg('finished'), !state.Running && finished > 0 && <><Ago since={finished} />, {ending}</>],
        [msg('restarts'), msg('policy', { n: container.RestartCount, policy: HostConfig.RestartPolicy?.Name || 'no' })],
        [msg('health'), check && (
          <>
            <Ago since={secondsOf(check.End)} />, <span class={check.ExitCode ? 'bad' : ''}>{check.ExitCode ? msg('exit', { code: String(check.ExitCode) }) : msg('passed')}</span>
            {check.Output.trim() && <pre class="last-lines" tabIndex={0}>{check.Output.trim()}</pre>}
          </>
        )],
        [msg('ports'), Ports.length > 0 && <span class="port-list"><ContainerPorts container={{ Ports, node }} /></span>],
        [msg('mounts'), mounts],
        [msg('networks'), Object.entries(network.Networks ?? {}).map(([name, { IPAddress }]) => <div key={name}>{name} <span class="muted">{IPAddress}</span></div>)],
        [msg('limit'), Boolean(HostConfig.Memory) && formatMemory(HostConfig.Memory)],
        [msg('environment'), Boolean(Config.Env?.length) && <Environment variables={Config.Env ?? []} />],
      ]}
    />
  );
}

type ContainerAction = 'start' | 'stop' | 'restart' | 'rm';

function ActionForm({ action, container: { Id, Name }, node, close }: { action: ContainerAction; container: Inspected; node: NodeRow; close: () => void }) {
  const { cluster } = useViewState();
  const name = Name.replace('/', '');
  const title = `${msg(action)} ${name}`;
  const execute = () => (action === 'rm' ? cluster.engine.del(`/containers/${Id}`).then(() => navigate('#/containers')) : cluster.engine.post(cluster.pathOn(node.id, `/containers/${Id}/${action}`)));
  const command = ['panal', action, ...(cluster.isLocal(node.id) ? [] : ['--node', shellQuote(node.name)]), shellQuote(name)].join(' ');
  const interrupts = action === 'stop' || action === 'restart';
  const { names, error, isReady } = useNetworkUsers(interrupts && node.id, Id);
  const warnings = interrupts && names ? [msg(`${action}Sharers`, { names })] : [];
  return (
    <ConfirmForm
      title={title} effects={[msg(`${action}Effect`)]} warnings={error ? [error] : warnings} command={command} submitLabel={title} isReady={isReady}
      execute={() => refreshAfter(execute())} close={close}
    />
  );
}

function scopeOf(name: string, all: Record<string, string>): Scope {
  const [service, project] = [all[labels.service], all[labels.project]];
  if (service) return { name: service };
  return project ? { name: project, service: all[labels.composeService] ?? '' } : { name, kind: 'container' };
}

export function ContainerPage({ node: nodeId, name: reference, tab }: { node: string; name: string; tab: string }) {
  const { cluster } = useViewState();
  const { rights, status, info } = cluster;
  const [action, setAction] = useState<ContainerAction>();
  const node = cluster.findNode(nodeId);
  const loaded = useResource<Inspected>(node !== undefined && cluster.pathOn(node.id, `/containers/${encodeURIComponent(reference)}/json`), { pollMs: 5000 });
  const container = loaded.value;
  if (!node || loaded.status === 404) return <NotFound />;
  if (!container) return <div class="page"><LoadState of={loaded} /></div>;

  const { Id, State: { Running } } = container;
  const name = container.Name.replace('/', '');
  const all = container.Config.Labels ?? {};
  const [serviceId, project] = [all[labels.serviceId], all[labels.project]];
  const isManager = info.value?.swarm === 'manager';
  const isAdmin = rights.has('admin');
  const verdict = status.verdicts.value.get(Id);
  const scope = { ...scopeOf(name, all), ...(isManager && { node: node.id }) };
  const tabs = tabsOf(
    { key: 'overview', label: msg('overview'), show: () => <Overview container={container} node={node} /> },
    isAdmin && { key: 'logs', label: msg('logs'), show: () => <Log key={container.State.StartedAt} name={name} sources={[{ container: Id, node: node.id, name }]} scope={scope} /> },
    isAdmin && { key: 'terminal', label: msg('terminal'), show: () => (Running ? <Shell container={Id} node={node.id} label={msg('terminalIn', { name })} /> : <p class="muted">{msg('notRunning')}</p>) },
    { key: 'usage', label: msg('usage'), show: () => <UsagePlots scope={scope} /> },
    { key: 'events', label: msg('events'), show: () => <Timeline scope={scope} /> },
  );
  // The managers would replace a task that is stopped, and they forward no removal to another node.
  const actions: ContainerAction[] = !isAdmin || serviceId ? [] : Running ? ['restart', 'stop'] : cluster.isLocal(node.id) ? ['start', 'rm'] : ['start'];
  const parent = serviceId && isManager ? { label: all[labels.service] ?? '', href: hrefOf('services', serviceId) }
    : project ? { label: project, href: hrefOf('projects', projectKey(project, isManager ? node.id : '')) } : { label: msg('containers'), href: '#/containers' };
  return (
    <Page
      title={name} parent={parent} badge={verdict && <StateBadge state={verdict.State} />}
      summary={<><a href={hrefOf('nodes', node.id)}>{node.name}</a><code>{Id.slice(0, 12)}</code>{verdict?.Message && <span class={needsAttention(verdict.State) ? 'bad' : ''}>{verdict.Message}</span>}</>}
      actions={actions.map((item) => <button key={item} type="button" class="button" aria-expanded={action === item} onClick={() => setAction(action === item ? undefined : item)}>{msg(item)}</button>)}
    >
      <LoadState of={loaded} />
      {action && <ActionForm key={action} action={action} container={container} node={node} close={() => setAction(undefined)} />}
      <Tabs base={['containers', nodeId, reference]} tabs={tabs} current={tab} />
    </Page>
  );
}
