// What stands in each group of the form once it is open.
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import type { Values } from './draft';
import { Check, Choice, Items, Lines, Text } from './fields';
import { type FileDraft, newFile } from './files';
import { newMount } from './mounts';
import type { Pairs } from './pairs';
import { newPort } from './ports';
import type { ResourcesDraft } from './task_settings';

const say = speak({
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
  aside: ['{n} multi-line entry is not shown and stays unchanged.|{n} multi-line entries are not shown and stay unchanged.', '{n} entrada de varias líneas no se muestra y queda sin cambios.|{n} entradas de varias líneas no se muestran y quedan sin cambios.'],

  mount: ['mount {n}', 'montaje {n}'],
  addMount: ['Add a mount', 'Agregar un montaje'],
  kind: ['Type', 'Tipo'],
  volume: ['volume', 'volumen'],
  bind: ['bind mount', 'montaje bind'],
  tmpfs: ['tmpfs (memory)', 'tmpfs (memoria)'],
  image: ['image', 'imagen'],
  volumeName: ['Source name', 'Nombre de origen'],
  folder: ['Host path', 'Ruta del host'],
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

interface Editing<Value> {
  value: Value;
  change: (value: Value) => void;
}

function Ports({ value, change }: Editing<Values['ports']>) {
  const protocols = ['tcp', 'udp', 'sctp'].map((one) => [one, one.toUpperCase()] as const);
  return (
    <Items id="ports" items={value} blank={newPort} add={say('addPort')} first="published" nameOf={(_, at) => say('port', { n: at + 1 })} change={change}>
      {(port, set, id) => (
        <>
          <Text id={id('published')} label={say('outside')} value={port.published} hint={say('anyPort')} change={(published) => set({ published })} />
          <Text id={id('target')} label={say('inside')} value={port.target} hint={port.published} change={(target) => set({ target })} />
          <Choice id={id('protocol')} label={say('protocol')} value={port.protocol} options={protocols} change={(protocol) => set({ protocol })} />
          <Choice id={id('mode')} label={say('answersAt')} value={port.mode} options={[['ingress', say('everyNode')], ['host', say('ownNode')]]} change={(mode) => set({ mode })} />
        </>
      )}
    </Items>
  );
}

export function PairLines({ id, label, value, change }: Editing<Pairs> & { id: string; label: string }) {
  return (
    <>
      <Lines id={id} label={label} value={value.text} hint={id === 'environment' ? 'KEY=value' : 'key=value'} change={(text) => change({ ...value, text })} />
      {value.aside.length > 0 && <p class="muted small">{say('aside', { n: value.aside.length })}</p>}
    </>
  );
}

function Mounts({ value, change }: Editing<Values['mounts']>) {
  const kinds = (['volume', 'bind', 'tmpfs'] as const).map((one) => [one, say(one)] as const);
  return (
    <Items id="mounts" items={value} blank={newMount} add={say('addMount')} first="source" nameOf={(_, at) => say('mount', { n: at + 1 })} change={change}>
      {(mount, set, id) => (
        <>
          <Choice id={id('type')} label={say('kind')} value={mount.type} options={kinds} change={(type) => set({ type })} wide={mount.type === 'tmpfs'} />
          {mount.type !== 'tmpfs' && (
            <Text
              id={id('source')} label={say(mount.type === 'bind' ? 'folder' : 'volumeName')} value={mount.source} hint={mount.type === 'bind' ? '/srv/data' : say('anonymous')}
              change={(source) => set({ source })}
            />
          )}
          <Text id={id('target')} label={say('inside')} value={mount.target} hint="/data" change={(target) => set({ target })} wide />
          <Check label={say('readOnly')} value={mount.isReadOnly} change={(isReadOnly) => set({ isReadOnly })} />
        </>
      )}
    </Items>
  );
}

function Networks({ value, change }: Editing<Values['networks']>) {
  const known = useDesk().cluster.networks.value.filter((one) => !one.ingress);
  const others = value.filter((id) => !known.some((one) => one.id === id)).map((id) => ({ id, name: id }));
  const all = [...known, ...others];
  if (!all.length) return <p class="muted small">{say('noNetworks')}</p>;
  return (
    <>
      {all.map(({ id, name }) => (
        <Check key={id} label={name} value={value.includes(id)} change={(isIn) => change(isIn ? [...value, id] : value.filter((one) => one !== id))} />
      ))}
    </>
  );
}

function Files({ value, change, kind }: Editing<readonly FileDraft[]> & { kind: 'secret' | 'config' }) {
  const { secrets, configs } = useDesk().cluster;
  const isSecret = kind === 'secret';
  const known = (isSecret ? secrets : configs).value;
  if (!known.length && !value.length) return <p class="muted small">{say(isSecret ? 'noSecrets' : 'noConfigs')}</p>;
  const folder = isSecret ? '/run/secrets/' : '/';
  return (
    <Items
      id={`${kind}s`} items={value} blank={newFile} add={say(isSecret ? 'addSecret' : 'addConfig')} first="id" change={change}
      nameOf={(_, at) => say(isSecret ? 'aSecret' : 'aConfig', { n: at + 1 })}
    >
      {(file, set, id) => (
        <>
          <Choice
            id={id('id')} label={say(kind)} value={file.id} options={[['', say('choose')], ...known.map((one) => [one.id, one.name] as const)]}
            change={(chosen) => set({ id: chosen, name: known.find((one) => one.id === chosen)?.name ?? '' })} wide
          />
          <Text id={id('target')} label={say('file')} value={file.target} hint={folder + (file.name || '\u2026')} change={(target) => set({ target })} wide />
        </>
      )}
    </Items>
  );
}

function Resources({ value, change }: Editing<ResourcesDraft>) {
  const text = (key: keyof ResourcesDraft, hint: string) => (
    <Text id={`resources.${key}`} label={say(key)} value={value[key]} hint={hint} change={(written) => change({ ...value, [key]: written })} />
  );
  return <>{text('limitCpus', '0.5')}{text('limitMemory', '512M')}{text('reserveCpus', '0.25')}{text('reserveMemory', '256M')}<p class="muted small wide">{say('perTask')}</p></>;
}

function Updates({ value, change }: Editing<Values['updates']>) {
  const set = (more: Partial<Values['updates']>) => change({ ...value, ...more });
  return (
    <>
      <Text id="updates.parallelism" label={say('parallelism')} value={value.parallelism} hint="1" change={(parallelism) => set({ parallelism })} />
      <Text id="updates.delay" label={say('pause')} value={value.delay} hint="0s" change={(delay) => set({ delay })} />
      <Choice id="updates.order" label={say('order')} value={value.order} options={[['stop-first', say('stopFirst')], ['start-first', say('startFirst')]]} change={(order) => set({ order })} wide />
      <Choice
        id="updates.failure" label={say('failure')} value={value.failure} options={[['pause', say('stop')], ['continue', say('goOn')], ['rollback', say('back')]]}
        change={(failure) => set({ failure })} wide
      />
    </>
  );
}

function Restart({ value, change }: Editing<Values['restart']>) {
  const set = (more: Partial<Values['restart']>) => change({ ...value, ...more });
  return (
    <>
      <Choice
        id="restart.condition" label={say('condition')} value={value.condition} options={[['any', say('any')], ['on-failure', say('onFailure')], ['none', say('none')]]}
        change={(condition) => set({ condition })} wide
      />
      <Text id="restart.delay" label={say('delay')} value={value.delay} hint="5s" change={(delay) => set({ delay })} />
      <Text id="restart.attempts" label={say('attempts')} value={value.attempts} hint={say('always')} change={(attempts) => set({ attempts })} />
    </>
  );
}

type Group<Name extends keyof Values> = (editing: Editing<Values[Name]>) => preact.JSX.Element;

export const groups: { readonly [Name in keyof Values]: Group<Name> } = {
  command: ({ value, change }) => <Lines id="command" label={say('command')} value={value} hint="sh -c 'date; sleep 5'" rows={2} change={change} />,
  ports: Ports,
  environment: (editing) => <PairLines {...editing} id="environment" label={say('variables')} />,
  mounts: Mounts,
  networks: Networks,
  secrets: (editing) => <Files {...editing} kind="secret" />,
  configs: (editing) => <Files {...editing} kind="config" />,
  resources: Resources,
  placement: ({ value, change }) => <Lines id="placement" label={say('constraints')} value={value} hint="node.labels.disk==ssd" rows={3} change={change} />,
  updates: Updates,
  restart: Restart,
  labels: (editing) => <PairLines {...editing} id="labels" label={say('labels')} />,
};
