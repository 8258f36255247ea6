// How a service was asked for, as its spec has it. It is fetched when somebody opens it.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { getService } from '../actions/execute';
import type { Resources, Service } from '../actions/spec';
import { useDesk } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { number, speak } from '../text/messages';
import { memoryInWords } from './stats';

const say = speak({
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
  processors: ['{n} CPU|{n} CPUs', '{n} CPU'],
  health: ['Health check', 'Control de salud'],
  update: ['Updates', 'Actualizaciones'],
  labels: ['Labels', 'Etiquetas'],
  plain: ['This service uses the default settings.', 'Este servicio usa la configuración predeterminada.'],
});

const amount = ({ NanoCPUs = 0, MemoryBytes = 0 }: Resources = {}): string[] => [
  ...(NanoCPUs ? [say('processors', { n: number(NanoCPUs / 1e9, 2) })] : []),
  ...(MemoryBytes ? [memoryInWords(MemoryBytes)] : []),
];

function rowsOf({ Spec: spec }: Service): [name: string, values: string[]][] {
  const { ContainerSpec: container, Placement, Resources: resources } = spec.TaskTemplate;
  const { Parallelism = 1, Order = 'stop-first', FailureAction = 'pause' } = spec.UpdateConfig ?? {};
  const pairs = (of: Record<string, string> = {}) => Object.entries(of).map(([key, value]) => (value ? `${key}=${value}` : key));
  const rows: [string, string[]][] = [
    [say('command'), [[...(container.Command ?? []), ...(container.Args ?? [])].join(' ')]],
    [say('env'), container.Env ?? []],
    [say('mounts'), (container.Mounts ?? []).map((mount) => `${mount.Source ?? mount.Type ?? ''}:${mount.Target ?? ''}${mount.ReadOnly ? ':ro' : ''}`)],
    [say('secrets'), (container.Secrets ?? []).map((one) => one.SecretName ?? '')],
    [say('configs'), (container.Configs ?? []).map((one) => one.ConfigName ?? '')],
    [say('constraints'), Placement?.Constraints ?? []],
    [say('limits'), amount(resources?.Limits)],
    [say('reserved'), amount(resources?.Reservations)],
    [say('health'), [(container.Healthcheck?.Test ?? []).slice(1).join(' ')]],
    [say('update'), spec.UpdateConfig ? [`--update-parallelism ${Parallelism} --update-order ${Order} --update-failure-action ${FailureAction}`] : []],
    [say('labels'), pairs(spec.Labels)],
  ];
  return rows.map(([name, values]): [string, string[]] => [name, values.filter(Boolean)]).filter(([, values]) => values.length);
}

export function Settings({ service }: { service: ServiceRow }) {
  const { cluster, question } = useDesk();
  const isOpen = useSignal(false);
  const found = useSignal<Service | null>(null);
  useEffect(() => {
    if (isOpen.value) void getService(cluster.engine, service.id).then((one) => { found.value = one; }).catch(() => undefined);
  }, [isOpen.value, service.index]);
  const rows = found.value ? rowsOf(found.value) : [];
  return (
    <details class="settings" onToggle={(event) => { isOpen.value = event.currentTarget.open; }}>
      <summary><h3>{say('title')}</h3></summary>
      {found.value && !rows.length && <p class="muted">{say('plain')}</p>}
      <dl>{rows.map(([name, values]) => <div key={name}><dt>{name}</dt>{values.map((value) => <dd key={value}><code>{value}</code></dd>)}</div>)}</dl>
      {found.value && <button type="button" class="quiet inset" onClick={() => { question.value = { kind: 'edit', about: service.id }; }}>{say('change')}</button>}
    </details>
  );
}
