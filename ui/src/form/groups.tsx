// The fields of each section of the settings form.
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import type { Values } from './draft';
import { Check, Choice, Items, Lines, Text } from './fields';
import { type FileDraft, newFile } from './files';
import { newMount } from './mounts';
import type { Pairs } from './pairs';
import { newPort } from './ports';
import type { ResourcesDraft } from './task_settings';

const msg = defineMessages({
  command: ["Command (overrides the image's default)", 'Comando (reemplaza al de la imagen)'],

  port: ['port {n}', 'puerto {n}'],
  addPort: ['Add a port', 'Agregar un puerto'],
  outside: ['Published port', 'Puerto publicado'],
  anyPort: ['automatic', 'automático'],
  inside: ['Container port', 'Puerto de destino'],
  protocol: ['Protocol', 'Protocolo'],
  answersAt: ['Publish on', 'Publicar en'],
  everyNode: ['every node', 'cada nodo'],
  ownNode: ["the task's node", 'el nodo de la tarea'],

  variables: ['Variables, one per line', 'Variables, una por línea'],
  multiline: ['{n} multi-line entry is not shown and stays unchanged.|{n} multi-line entries are not shown and stay unchanged.', '{n} entrada de varias líneas no se muestra y queda sin cambios.|{n} entradas de varias líneas no se muestran y quedan sin cambios.'],

  mount: ['mount {n}', 'montaje {n}'],
  addMount: ['Add a mount', 'Agregar un montaje'],
  kind: ['Type', 'Tipo'],
  volume: ['volume', 'volumen'],
  bind: ['bind mount', 'montaje bind'],
  tmpfs: ['tmpfs (memory)', 'tmpfs (memoria)'],
  image: ['image', 'imagen'],
  volumeName: ['Source name', 'Nombre de origen'],
  hostPath: ['Host path', 'Ruta del host'],
  anonymous: ['anonymous', 'anónimo'],
  readOnly: ['Read-only', 'Solo lectura'],

  noNetworks: ['The cluster has no user-defined networks yet.', 'El clúster todavía no tiene redes definidas por el usuario.'],

  secret: ['Secret', 'Secreto'],
  aSecret: ['secret {n}', 'secreto {n}'],
  addSecret: ['Add a secret', 'Agregar un secreto'],
  noSecrets: ['The cluster has no secrets yet.', 'El clúster todavía no tiene secretos.'],
  config: ['Config', 'Configuración'],
  aConfig: ['config {n}', 'configuración {n}'],
  addConfig: ['Add a config', 'Agregar una configuración'],
  noConfigs: ['The cluster has no configs yet.', 'El clúster todavía no tiene configuraciones.'],
  choose: ['choose one', 'elige uno'],
  file: ['File', 'Archivo'],

  perTask: ['These values apply to each task. A task starts only on a node that can provide its reservation.', 'Estos valores se aplican a cada tarea. Una tarea solo se inicia en un nodo que pueda cubrir su reserva.'],
  limitCpus: ['CPU limit', 'Límite de CPU'],
  limitMemory: ['Memory limit', 'Límite de memoria'],
  reserveCpus: ['CPU reservation', 'Reserva de CPU'],
  reserveMemory: ['Memory reservation', 'Reserva de memoria'],

  constraints: ['Placement constraints, one per line', 'Restricciones de ubicación, una por línea'],

  parallelism: ['Parallelism (0 = all)', 'Paralelismo (0 = todas)'],
  pause: ['Delay between tasks', 'Espera entre tareas'],
  order: ['Order', 'Orden'],
  stopFirst: ['stop the old task first', 'detener primero la anterior'],
  startFirst: ['start the new task first', 'iniciar primero la nueva'],
  failure: ['On failure', 'En caso de fallo'],
  stop: ['pause', 'pausar'],
  goOn: ['continue', 'continuar'],
  back: ['roll back', 'revertir'],

  condition: ['Restart condition', 'Condición de reinicio'],
  any: ['always', 'siempre'],
  onFailure: ['on failure', 'si falla'],
  none: ['never', 'nunca'],
  delay: ['Restart delay', 'Espera'],
  attempts: ['Max attempts', 'Máx. intentos'],
  always: ['no limit', 'sin límite'],

  labels: ['Service labels, one per line', 'Etiquetas del servicio, una por línea'],
});

interface EditorProps<Value> {
  value: Value;
  change: (value: Value) => void;
}

function Ports({ value, change }: EditorProps<Values['ports']>) {
  const protocols = ['tcp', 'udp', 'sctp'].map((item) => [item, item.toUpperCase()] as const);
  return (
    <Items id="ports" items={value} blank={newPort} add={msg('addPort')} first="published" nameOf={(_, index) => msg('port', { n: index + 1 })} change={change}>
      {(port, set, id) => (
        <>
          <Text id={id('published')} label={msg('outside')} value={port.published} hint={msg('anyPort')} change={(published) => set({ published })} />
          <Text id={id('target')} label={msg('inside')} value={port.target} hint={port.published} change={(target) => set({ target })} />
          <Choice id={id('protocol')} label={msg('protocol')} value={port.protocol} options={protocols} change={(protocol) => set({ protocol })} />
          <Choice id={id('mode')} label={msg('answersAt')} value={port.mode} options={[['ingress', msg('everyNode')], ['host', msg('ownNode')]]} change={(mode) => set({ mode })} />
        </>
      )}
    </Items>
  );
}

export function PairLines({ id, label, value, change }: EditorProps<Pairs> & { id: string; label: string }) {
  return (
    <>
      <Lines id={id} label={label} value={value.text} hint={id === 'environment' ? 'KEY=value' : 'key=value'} change={(text) => change({ ...value, text })} />
      {value.multiline.length > 0 && <p class="muted small">{msg('multiline', { n: value.multiline.length })}</p>}
    </>
  );
}

function Mounts({ value, change }: EditorProps<Values['mounts']>) {
  const kinds = (['volume', 'bind', 'tmpfs'] as const).map((item) => [item, msg(item)] as const);
  return (
    <Items id="mounts" items={value} blank={newMount} add={msg('addMount')} first="source" nameOf={(_, index) => msg('mount', { n: index + 1 })} change={change}>
      {(mount, set, id) => (
        <>
          <Choice id={id('type')} label={msg('kind')} value={mount.type} options={kinds} change={(type) => set({ type })} wide={mount.type === 'tmpfs'} />
          {mount.type !== 'tmpfs' && (
            <Text
              id={id('source')} label={msg(mount.type === 'bind' ? 'hostPath' : 'volumeName')} value={mount.source} hint={mount.type === 'bind' ? '/srv/data' : msg('anonymous')}
              change={(source) => set({ source })}
            />
          )}
          <Text id={id('target')} label={msg('inside')} value={mount.target} hint="/data" change={(target) => set({ target })} wide />
          <Check label={msg('readOnly')} value={mount.isReadOnly} change={(isReadOnly) => set({ isReadOnly })} />
        </>
      )}
    </Items>
  );
}

function Networks({ value, change }: EditorProps<Values['networks']>) {
  const existing = useViewState().cluster.networks.value.filter((item) => !item.ingress);
  const others = value.filter((id) => !existing.some((item) => item.id === id)).map((id) => ({ id, name: id }));
  const all = [...existing, ...others];
  if (!all.length) return <p class="muted small">{msg('noNetworks')}</p>;
  return (
    <>
      {all.map(({ id, name }) => (
        <Check key={id} label={name} value={value.includes(id)} change={(isChecked) => change(isChecked ? [...value, id] : value.filter((item) => item !== id))} />
      ))}
    </>
  );
}

function Files({ value, change, kind }: EditorProps<readonly FileDraft[]> & { kind: 'secret' | 'config' }) {
  const { secrets, configs } = useViewState().cluster;
  const isSecret = kind === 'secret';
  const existing = (isSecret ? secrets : configs).value;
  if (!existing.length && !value.length) return <p class="muted small">{msg(isSecret ? 'noSecrets' : 'noConfigs')}</p>;
  const directory = isSecret ? '/run/secrets/' : '/';
  return (
    <Items
      id={`${kind}s`} items={value} blank={newFile} add={msg(isSecret ? 'addSecret' : 'addConfig')} first="id" change={change}
      nameOf={(_, index) => msg(isSecret ? 'aSecret' : 'aConfig', { n: index + 1 })}
    >
      {(file, set, id) => (
        <>
          <Choice
            id={id('id')} label={msg(kind)} value={file.id} options={[['', msg('choose')], ...existing.map((item) => [item.id, item.name] as const)]}
            change={(chosen) => set({ id: chosen, name: existing.find((item) => item.id === chosen)?.name ?? '' })} wide
          />
          <Text id={id('target')} label={msg('file')} value={file.target} hint={directory + (file.name || '\u2026')} change={(target) => set({ target })} wide />
        </>
      )}
    </Items>
  );
}

function Resources({ value, change }: EditorProps<ResourcesDraft>) {
  const text = (key: keyof ResourcesDraft, hint: string) => (
    <Text id={`resources.${key}`} label={msg(key)} value={value[key]} hint={hint} change={(typed) => change({ ...value, [key]: typed })} />
  );
  return <>{text('limitCpus', '0.5')}{text('limitMemory', '512M')}{text('reserveCpus', '0.25')}{text('reserveMemory', '256M')}<p class="muted small wide">{msg('perTask')}</p></>;
}

function Updates({ value, change }: EditorProps<Values['updates']>) {
  const set = (overrides: Partial<Values['updates']>) => change({ ...value, ...overrides });
  return (
    <>
      <Text id="updates.parallelism" label={msg('parallelism')} value={value.parallelism} hint="1" change={(parallelism) => set({ parallelism })} />
      <Text id="updates.delay" label={msg('pause')} value={value.delay} hint="0s" change={(delay) => set({ delay })} />
      <Choice id="updates.order" label={msg('order')} value={value.order} options={[['stop-first', msg('stopFirst')], ['start-first', msg('startFirst')]]} change={(order) => set({ order })} wide />
      <Choice
        id="updates.failure" label={msg('failure')} value={value.failure} options={[['pause', msg('stop')], ['continue', msg('goOn')], ['rollback', msg('back')]]}
        change={(failure) => set({ failure })} wide
      />
    </>
  );
}

function Restart({ value, change }: EditorProps<Values['restart']>) {
  const set = (overrides: Partial<Values['restart']>) => change({ ...value, ...overrides });
  return (
    <>
      <Choice
        id="restart.condition" label={msg('condition')} value={value.condition} options={[['any', msg('any')], ['on-failure', msg('onFailure')], ['none', msg('none')]]}
        change={(condition) => set({ condition })} wide
      />
      <Text id="restart.delay" label={msg('delay')} value={value.delay} hint="5s" change={(delay) => set({ delay })} />
      <Text id="restart.attempts" label={msg('attempts')} value={value.attempts} hint={msg('always')} change={(attempts) => set({ attempts })} />
    </>
  );
}

type Group<Name extends keyof Values> = (props: EditorProps<Values[Name]>) => preact.JSX.Element;

export const groups: { readonly [Name in keyof Values]: Group<Name> } = {
  command: ({ value, change }) => <Lines id="command" label={msg('command')} value={value} hint="sh -c 'date; sleep 5'" rows={2} change={change} />,
  ports: Ports,
  environment: (props) => <PairLines {...props} id="environment" label={msg('variables')} />,
  mounts: Mounts,
  networks: Networks,
  secrets: (props) => <Files {...props} kind="secret" />,
  configs: (props) => <Files {...props} kind="config" />,
  resources: Resources,
  placement: ({ value, change }) => <Lines id="placement" label={msg('constraints')} value={value} hint="node.labels.disk==ssd" rows={3} change={change} />,
  updates: Updates,
  restart: Restart,
  labels: (props) => <PairLines {...props} id="labels" label={msg('labels')} />,
};
