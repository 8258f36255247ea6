// A read-only view of a service's spec: a section of the sidebar, and a list for the service's page.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { getService } from '../actions/execute';
import type { Resources, Service } from '../actions/spec';
import { Facts } from '../components/page';
import { useViewState } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { formatNumber, defineMessages } from '../text/messages';
import { formatMemory } from '../text/sizes';
import { Environment } from './environment';

const msg = defineMessages({
  title: ['Settings', 'Configuración'],
  command: ['Command', 'Comando'],
  env: ['Environment', 'Entorno'],
  change: ['Edit settings', 'Editar la configuración'],
  mounts: ['Mounts', 'Montajes'],
  secrets: ['Secrets', 'Secretos'],
  configs: ['Configs', 'Configuraciones'],
  constraints: ['Constraints', 'Restricciones'],
  limits: ['Limits', 'Límites'],
  reserved: ['Reservations', 'Reservas'],
  cpus: ['{n} CPU|{n} CPUs', '{n} CPU'],
  health: ['Health check', 'Control de salud'],
  update: ['Updates', 'Actualizaciones'],
  labels: ['Labels', 'Etiquetas'],
  plain: ['This service uses the default settings.', 'Este servicio usa la configuración predeterminada.'],
});

const amount = ({ NanoCPUs = 0, MemoryBytes = 0 }: Resources = {}): string[] => [
  ...(NanoCPUs ? [msg('cpus', { n: formatNumber(NanoCPUs / 1e9, 2) })] : []),
  ...(MemoryBytes ? [formatMemory(MemoryBytes)] : []),
];

function rowsOf({ Spec: spec }: Service): [name: string, values: string[]][] {
  const { ContainerSpec: container, Placement, Resources: resources } = spec.TaskTemplate;
  const { Parallelism = 1, Order = 'stop-first', FailureAction = 'pause' } = spec.UpdateConfig ?? {};
  const pairs = (values: Record<string, string> = {}) => Object.entries(values).map(([key, value]) => (value ? `${key}=${value}` : key));
  const rows: [string, string[]][] = [
    [msg('command'), [[...(container.Command ?? []), ...(container.Args ?? [])].join(' ')]],
    [msg('env'), container.Env ?? []],
    [msg('mounts'), (container.Mounts ?? []).map((mount) => `${mount.Source ?? mount.Type ?? ''}:${mount.Target ?? ''}${mount.ReadOnly ? ':ro' : ''}`)],
    [msg('secrets'), (container.Secrets ?? []).map((item) => item.SecretName ?? '')],
    [msg('configs'), (container.Configs ?? []).map((item) => item.ConfigName ?? '')],
    [msg('constraints'), Placement?.Constraints ?? []],
    [msg('limits'), amount(resources?.Limits)],
    [msg('reserved'), amount(resources?.Reservations)],
    [msg('health'), [(container.Healthcheck?.Test ?? []).slice(1).join(' ')]],
    [msg('update'), spec.UpdateConfig ? [`--update-parallelism ${Parallelism} --update-order ${Order} --update-failure-action ${FailureAction}`] : []],
    [msg('labels'), pairs(spec.Labels)],
  ];
  return rows.map(([name, values]): [string, string[]] => [name, values.filter(Boolean)]).filter(([, values]) => values.length);
}

/** The previous spec stays while a changed one is loaded. */
function useSpec({ id, index }: ServiceRow, isEnabled: boolean): Service | null {
  const { engine } = useViewState().cluster;
  const found = useSignal<Service | null>(null);
  useEffect(() => {
    if (isEnabled) void getService(engine, id).then((item) => { found.value = item; }).catch(() => undefined);
  }, [isEnabled, index]);
  return found.value;
}

export function SettingsFacts({ service }: { service: ServiceRow }) {
  const found = useSpec(service, true);
  const valueOf = (name: string, values: string[]) => (name === msg('env') ? <Environment variables={values} /> : values.map((value) => <div key={value}><code>{value}</code></div>));
  return found ? <section><h2>{msg('title')}</h2><Facts of={rowsOf(found).map(([name, values]) => [name, valueOf(name, values)])} /></section> : null;
}

export function Settings({ service }: { service: ServiceRow }) {
  const { cluster, action } = useViewState();
  const isOpen = useSignal(false);
  const found = useSpec(service, isOpen.value);
  const rows = found ? rowsOf(found) : [];
  return (
    <details class="settings" onToggle={(event) => { isOpen.value = event.currentTarget.open; }}>
      <summary><h3>{msg('title')}</h3></summary>
      {found && !rows.length && <p class="muted">{msg('plain')}</p>}
      <dl>{rows.map(([name, values]) => <div key={name}><dt>{name}</dt>{values.map((value) => <dd key={value}><code>{value}</code></dd>)}</div>)}</dl>
      {found && cluster.rights.has('deploy') && <button type="button" class="quiet inset" onClick={() => { action.value = { kind: 'edit', target: service.id }; }}>{msg('change')}</button>}
    </details>
  );
}
