// The forms that create volumes, networks, secrets and configs. A secret's content stays in its field until it is sent.
import { useRef, useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { Entry } from '../components/fields';
import { useViewState } from '../state/view_state';
import { base64 } from '../text/base64';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { refreshAfter } from '../state/use_resource';
import type { ResourceKind } from './users';

const msg = defineMessages({
  name: ['Name', 'Nombre'],
  content: ['Content', 'Contenido'],
  orFile: ['or from a file', 'o desde un archivo'],
  go: ['Create {name}', 'Crear {name}'],
  secret: ['Services that use this secret read it from a file in /run/secrets. You cannot view or change its content later.', 'Los servicios que usen este secreto lo leen de un archivo en /run/secrets. Después no podrás ver ni cambiar su contenido.'],
  config: ['Services that use this config read it from a file. You can view its content later, but not change it.', 'Los servicios que usen esta configuración la leen de un archivo. Después podrás ver su contenido, pero no cambiarlo.'],
  network: ['Services on this network can reach each other by name, across all nodes.', 'Los servicios de esta red se comunican por nombre, en todos los nodos.'],
  bridge: ['Containers on this network can reach each other by name, on this node only.', 'Los contenedores de esta red se comunican por nombre, solo en este nodo.'],
  volume: ['The volume will be created on {node}, the node that the web UI is connected to. Other nodes create their own when a task needs it.', 'El volumen se creará en {node}, el nodo al que está conectada la interfaz. Los demás nodos crean el suyo cuando una tarea lo necesita.'],
  clusterVolume: ['The volume will be created on the node of the first task that needs it, and will follow its service.', 'El volumen se creará en el nodo de la primera tarea que lo necesite, y seguirá a su servicio.'],
  attachable: ['Allow standalone containers to attach', 'Permitir contenedores independientes'],
  internal: ['Internal (no external access)', 'Interna (sin acceso al exterior)'],
  encrypted: ['Encrypt traffic between nodes', 'Cifrar el tráfico entre nodos'],
  subnet: ['Subnet', 'Subred'],
  anySubnet: ['automatic', 'automática'],
  driver: ['Driver', 'Controlador'],
  options: ['Driver options, one KEY=value per line', 'Opciones del controlador, una CLAVE=valor por línea'],
  badOption: ['"{line}" is not in the form KEY=value.', '"{line}" no tiene la forma CLAVE=valor.'],
});

const switches = ['attachable', 'internal', 'encrypted'] as const;
type Switch = (typeof switches)[number];

interface Props {
  kind: ResourceKind;
  title: string;
  close: () => void;
}

function NewFile({ kind, title, close }: Props & { kind: 'secret' | 'config' }) {
  const { engine } = useViewState().cluster;
  const [name, setName] = useState('');
  const [file, setFile] = useState('');
  const [isFilled, setFilled] = useState(false);
  const text = useRef<HTMLTextAreaElement>(null);
  const chosen = useRef<HTMLInputElement>(null);
  const execute = async () => {
    const from = chosen.current?.files?.[0];
    const bytes = from ? new Uint8Array(await from.arrayBuffer()) : new TextEncoder().encode(text.current?.value ?? '');
    await refreshAfter(engine.post(`/${kind}s/create`, { Name: name, Labels: {}, Data: base64(bytes) }));
  };
  const choose = () => {
    const found = chosen.current?.files?.[0]?.name ?? '';
    setFile(found);
    if (!name) setName(found);
  };
  return (
    <ConfirmForm
      title={title} effects={[msg(kind)]} command={`panal ${kind} create ${name ? shellQuote(name) : '\u2026'} ${file ? shellQuote(file) : '-'}`} submitLabel={msg('go', { name: name || '\u2026' })}
      isReady={name !== '' && (file !== '' || isFilled)} execute={execute} close={close}
    >
      <Entry label={msg('name')} value={name} change={setName} />
      <label class="wide">
        <span>{msg('content')}</span>
        <textarea class="field mono" rows={5} ref={text} spellcheck={false} autocapitalize="off" autocomplete="off" disabled={file !== ''} onInput={(event) => setFilled(event.currentTarget.value !== '')} />
      </label>
      <label class="line"><span>{msg('orFile')}</span><input type="file" ref={chosen} onChange={choose} /></label>
    </ConfirmForm>
  );
}

function NewNetwork({ title, close }: Props) {
  const { cluster } = useViewState();
  const isSwarm = cluster.info.value?.swarm === 'manager';
  const [name, setName] = useState('');
  const [subnet, setSubnet] = useState('');
  const [on, setOn] = useState<readonly Switch[]>([]);
  const driver = isSwarm ? 'overlay' : 'bridge';
  const offered = isSwarm ? switches : (['internal'] as const);
  const flags = on.map((item) => (item === 'encrypted' ? '--opt encrypted' : `--${item}`));
  const args = ['panal network create --driver', driver, ...flags, ...(subnet ? ['--subnet', shellQuote(subnet)] : []), name ? shellQuote(name) : '\u2026'];
  const execute = () => refreshAfter(cluster.engine.post('/networks/create', {
    Name: name, Driver: driver, Attachable: on.includes('attachable'), Internal: on.includes('internal'),
    Options: on.includes('encrypted') ? { encrypted: '' } : {}, ...(subnet && { IPAM: { Driver: 'default', Config: [{ Subnet: subnet }] } }),
  }));
  return (
    <ConfirmForm title={title} effects={[msg(isSwarm ? 'network' : 'bridge')]} command={args.join(' ')} submitLabel={msg('go', { name: name || '\u2026' })} isReady={name !== ''} execute={execute} close={close}>
      <Entry label={msg('name')} value={name} change={setName} />
      <Entry label={msg('subnet')} value={subnet} change={setSubnet} hint={msg('anySubnet')} />
      <div>
        {offered.map((item) => (
          <label key={item} class="tick">
            <input type="checkbox" checked={on.includes(item)} onChange={() => setOn(on.includes(item) ? on.filter((other) => other !== item) : [...on, item])} />
            <span>{msg(item)}</span>
          </label>
        ))}
      </div>
    </ConfirmForm>
  );
}

function NewVolume({ title, close }: Props) {
  const { cluster } = useViewState();
  const [name, setName] = useState('');
  const [driver, setDriver] = useState('local');
  const [text, setText] = useState('');
  const options = text.split('\n').map((line) => line.trim()).filter(Boolean);
  const invalid = options.find((line) => !/^[^=]+=/.test(line));
  const args = ['panal volume create', ...(driver === 'local' ? [] : ['--driver', shellQuote(driver)]), ...options.map((line) => `--opt ${shellQuote(line)}`), name ? shellQuote(name) : '\u2026'];
  const pairs = options.map((line) => [line.replace(/=.*/, ''), line.replace(/^[^=]*=/, '')]);
  const execute = () => refreshAfter(cluster.engine.post('/volumes/create', { Name: name, Driver: driver, DriverOpts: Object.fromEntries(pairs) }));
  return (
    <ConfirmForm
      title={title} effects={[msg(driver === 'panal' && cluster.info.value?.swarm === 'manager' ? 'clusterVolume' : 'volume', { node: cluster.nodeName(cluster.info.value?.me) })]} warnings={invalid ? [msg('badOption', { line: invalid })] : []}
      command={args.join(' ')} submitLabel={msg('go', { name: name || '\u2026' })} isReady={name !== '' && driver !== '' && !invalid} execute={execute} close={close}
    >
      <Entry label={msg('name')} value={name} change={setName} />
      <Entry label={msg('driver')} value={driver} change={setDriver} />
      <label class="wide">
        <span>{msg('options')}</span>
        <textarea class="field mono" rows={3} spellcheck={false} autocapitalize="off" placeholder={'type=nfs\no=addr=192.168.1.40,rw\ndevice=:/export'} value={text} onInput={(event) => setText(event.currentTarget.value)} />
      </label>
    </ConfirmForm>
  );
}

export function CreateForm(props: Props) {
  const { kind } = props;
  if (kind === 'secret' || kind === 'config') return <NewFile {...props} kind={kind} />;
  return kind === 'network' ? <NewNetwork {...props} /> : <NewVolume {...props} />;
}
